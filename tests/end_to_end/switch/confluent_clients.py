"""The roles that applications.py describes, with librdkafka. Arguments: DIRECTORY NAME ROLE..."""

import concurrent.futures
import itertools
import json
import pathlib
import sys
import threading
import time

import confluent_kafka as ck

DIRECTORY, PREFIX, ROLES = pathlib.Path(sys.argv[1]), sys.argv[2], sys.argv[3:]
PAUSE = int((DIRECTORY / "pause-ms").read_text()) / 1000  # between the records of an idempotent producer
COMMON = json.loads((DIRECTORY / "librdkafka.json").read_text())
CLASSIC_TIMERS = {
    "session.timeout.ms": (DIRECTORY / "session-ms").read_text(),
    "heartbeat.interval.ms": (DIRECTORY / "heartbeat-ms").read_text(),
}
INPUT = f"{PREFIX}-in"
_CALLS = concurrent.futures.ThreadPoolExecutor(16)  # each call that hangs keeps a thread
_HANG_SECONDS = 20
_REBALANCED = (ck.KafkaError.UNKNOWN_MEMBER_ID, ck.KafkaError.ILLEGAL_GENERATION, ck.KafkaError.REBALANCE_IN_PROGRESS)
# With or without the proxy, a commit gives up with one of these if its coordinator is down or loading for too long.
_NO_COORDINATOR = (
    ck.KafkaError._WAIT_COORD,
    ck.KafkaError._TRANSPORT,
    ck.KafkaError._TIMED_OUT,
    ck.KafkaError._TIMED_OUT_QUEUE,
    ck.KafkaError.REQUEST_TIMED_OUT,
    ck.KafkaError.COORDINATOR_LOAD_IN_PROGRESS,
    ck.KafkaError.COORDINATOR_NOT_AVAILABLE,
    ck.KafkaError.NOT_COORDINATOR,
)


def say(event, name, *details):
    sys.stdout.write(" ".join(map(str, (int(time.time() * 1000), event, name, *details))) + "\n")
    sys.stdout.flush()


def rounds(kind):
    return itertools.takewhile(lambda _: not (DIRECTORY / f"stop-{kind}").exists(), itertools.count())


def without_member(name):
    return name.partition(".")[0]


def producer(name, **settings):
    return ck.Producer(COMMON | {"client.id": name, "enable.idempotence": True} | settings)


def consumer(name, protocol="classic", **settings):
    settings |= {"client.id": name, "group.id": without_member(name)}
    settings |= {"auto.offset.reset": "earliest", "enable.auto.commit": False}
    settings |= CLASSIC_TIMERS if protocol == "classic" else {"group.protocol": protocol}
    return ck.Consumer(COMMON | settings)


def subscribe(client, name):
    def report(_, partitions):
        if partitions:
            say("lost", name, *(one.partition for one in partitions))

    client.subscribe([INPUT], on_lost=report)


def produce(name):
    client = producer(name)
    for number in rounds("producers"):

        def report(error, _, number=number):
            say("error", name, error) if error else say("acknowledged", name, number)

        client.produce(INPUT, f"{name}:{number}", name, partition=number % 2, on_delivery=report)
        time.sleep(PAUSE)
        client.poll(0)
    client.flush()


def transact(name):
    client = producer(name, **{"transactional.id": name})
    client.init_transactions()
    for one in rounds("producers"):
        client.begin_transaction()
        numbers = (2 * one, 2 * one + 1)
        for number in numbers:
            client.produce(INPUT, f"{name}:{number}", name, partition=number % 2)
        client.flush()
        if one % 3 == 1:
            client.abort_transaction()
        else:
            client.commit_transaction()
            for number in numbers:
                say("acknowledged", name, number)
        time.sleep(0.1)


def poll(client):
    messages = client.consume(500, 0.1)
    for message in messages:
        if message.error():
            raise ck.KafkaException(message.error())
    last = {one.partition(): one for one in messages}.values()
    return messages, [
        ck.TopicPartition(INPUT, one.partition(), one.offset() + 1, leader_epoch=one.leader_epoch()) for one in last
    ]


def send_offsets(writer, offsets, group):
    """False if the call hangs after a restart of the proxy. When all its connections close, librdkafka 2.16 discards
    the group coordinator and then waits for it, whatever the call's timeout is (its issues 5511 and 5456)."""
    call = _CALLS.submit(writer.send_offsets_to_transaction, offsets, group)
    while concurrent.futures.wait([call], _HANG_SECONDS).not_done:
        if (DIRECTORY / "proxy-restarts").exists():
            return False
    call.result()
    return True


def transform(name):
    settings = json.loads((DIRECTORY / "transform.json").read_text())

    def start_writer():
        client = producer(name, **{"transactional.id": name}, **settings)
        client.init_transactions()  # aborts the transaction of a producer that hangs
        return client

    def write(client, messages):
        client.begin_transaction()
        for message in messages:
            client.produce(without_member(name), message.value(), partition=message.partition())

    reader, writer = consumer(name), start_writer()
    subscribe(reader, name)
    for _ in rounds("consumers"):
        messages, offsets = poll(reader)
        if not messages:
            continue
        write(writer, messages)
        while not send_offsets(writer, offsets, reader.consumer_group_metadata()):
            say("replaced", name)
            writer = start_writer()
            write(writer, messages)
        writer.commit_transaction()
        say("transformed", name, len(messages))
    reader.close()


def consume(role, name):
    settings = {"group.instance.id": name} if role == "static" else {}
    client = consumer(name, "consumer" if role == "consumer" else "classic", **settings)
    if role == "assign":
        client.assign([ck.TopicPartition(INPUT, partition) for partition in (0, 1)])
    else:
        subscribe(client, name)
    for _ in rounds("consumers"):
        messages, offsets = poll(client)
        for message in messages:
            say("read", name, message.partition(), message.offset())
            say("value", name, message.value().decode())
        try:
            for one in client.commit(offsets=offsets, asynchronous=False) if offsets else ():
                say("committed", name, one.partition, one.offset)
        except ck.KafkaException as error:
            if error.args[0].code() in _NO_COORDINATOR and (DIRECTORY / "brokers-are-killed").exists():
                say("uncommitted", name)
                continue
            if error.args[0].code() not in _REBALANCED:
                raise
            say("rebalanced", name, error)
    client.close()


def run(role):
    name, role = f"{PREFIX}-{role}", without_member(role)
    try:
        special = {"idempotent": produce, "transactional": transact, "transform": transform}.get(role)
        special(name) if special else consume(role, name)
        say("stopped", name)
    except ck.KafkaException as error:
        say("error", name, error)


threads = [threading.Thread(target=run, args=(role,)) for role in ROLES]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()  # the executor takes no calls once the main thread has ended
