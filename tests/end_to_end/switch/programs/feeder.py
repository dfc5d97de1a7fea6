"""Writes a backlog to the topic `lagging`, and a record a second to each partition of `idle`.

Arguments: DIRECTORY BOOTSTRAP PARTITIONS BACKLOG
"""

import time

import confluent_kafka
from script import ARGUMENTS, rounds, say


def write(topic):
    for partition in range(int(partitions)):
        producer.produce(topic, "", partition=partition, on_delivery=lambda error, _: error and say("error", error))


bootstrap, partitions, backlog = ARGUMENTS
producer = confluent_kafka.Producer(
    {"bootstrap.servers": bootstrap, "enable.idempotence": True, "batch.num.messages": 500,
     "queue.buffering.max.messages": 0}
)
for _ in range(int(backlog)):
    write("lagging")
for _ in rounds():
    write("idle")
    producer.flush()
    say("written")
    time.sleep(1)
say("stopped")
