"""The groups that ../groups.py describes, with librdkafka."""

import threading
import time

import confluent_kafka
from script import ARGUMENTS, rounds, say

bootstrap, session_ms, *groups = ARGUMENTS


def settings(group, member):
    _, protocol, commits, _ = group.split("-")
    name = f"{group}-member-{member}"
    common = {"bootstrap.servers": bootstrap, "group.id": group, "client.id": name, "auto.offset.reset": "earliest"}
    classic = {"session.timeout.ms": session_ms}
    by_protocol = {
        "eager": classic,
        "cooperative": classic | {"partition.assignment.strategy": "cooperative-sticky"},
        "static": classic | {"group.instance.id": name},
        "consumer": {"group.protocol": "consumer"},
    }
    return common | by_protocol[protocol] | {"enable.auto.commit": commits == "auto"}


def consume(group, member):
    def reporter(event):
        return lambda _, partitions: partitions and say(event, group, member, *(one.partition for one in partitions))

    _, _, commits, load = group.split("-")
    consumer = confluent_kafka.Consumer(settings(group, member))
    consumer.subscribe([load], on_revoke=reporter("revoked"), on_lost=reporter("lost"))
    for _ in rounds():
        try:
            if (message := consumer.poll(0.2)) is None:
                continue
            if message.error():
                raise confluent_kafka.KafkaException(message.error())
            say("read", group, member, f"{message.partition()}:{message.offset()}")
            time.sleep(0.3 if load == "lagging" else 0)
            if commits == "manual":
                consumer.commit(message, asynchronous=False)
        except confluent_kafka.KafkaException as error:
            say("threw", group, member, error)


for one_group in groups:
    for one_member in (0, 1):
        threading.Thread(target=consume, args=(one_group, one_member)).start()
