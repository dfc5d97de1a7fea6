"""Like `kafka_client load` at 30 records a second, until SIGTERM, but nine of ten values begin with a schema id."""

import argparse
import itertools
import signal
import time

import confluent_kafka

TIMEOUT = 180  # seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("bootstrap", "topic", "codec"):
        parser.add_argument(name)
    for name in ("partitions", "seed"):
        parser.add_argument(name, type=int)
    parser.add_argument("ids", type=int, nargs="+")
    parser.add_argument("--transactional_id")
    parser.add_argument("--transaction_records", type=int, default=20)
    parser.add_argument("--abort_every", type=int)
    job = parser.parse_args()

    signals, errors = [], []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    settings = {"bootstrap.servers": job.bootstrap, "enable.idempotence": True, "compression.type": job.codec}
    settings |= {"linger.ms": 0, "on_delivery": lambda error, _: errors.append(error)}
    settings |= {"transactional.id": job.transactional_id} if job.transactional_id else {}
    producer, indexes = confluent_kafka.Producer(settings), itertools.count()
    if job.transactional_id:
        producer.init_transactions(TIMEOUT)
    for number in itertools.takewhile(lambda _: not signals, itertools.count(1)):
        if job.transactional_id:
            producer.begin_transaction()
        for index in itertools.islice(indexes, job.transaction_records):
            prefix = b"\0" + job.ids[index // 7 % len(job.ids)].to_bytes(4, "big") if index % 10 else b""
            value = prefix + f"seed-{job.seed}-record-{index};".encode() * 8  # repeated, so that it is compressed
            producer.produce(job.topic, value, f"key-{index % 50}", index % job.partitions)
            time.sleep(1 / 30)
        if producer.flush(TIMEOUT) or any(errors):
            raise RuntimeError(f"not all records were written: {set(map(str, errors))}")
        if job.transactional_id:
            (producer.commit_transaction if number % job.abort_every else producer.abort_transaction)(TIMEOUT)


if __name__ == "__main__":
    main()
