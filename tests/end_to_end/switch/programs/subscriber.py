"""A group member with `auto.offset.reset=latest`. Once it is told `commit`, it commits what it reads.

Arguments: DIRECTORY BOOTSTRAP GROUP PROTOCOL TOPIC_OR_PATTERN [SETTING=VALUE...]
"""

import confluent_kafka
from script import ARGUMENTS, is_told, rounds, say


def report(_, partitions):
    for one in partitions:
        say("assigned", one.topic)


bootstrap, group, protocol, subscription, *extra = ARGUMENTS
settings = {"bootstrap.servers": bootstrap, "group.id": group, "client.id": group, "group.protocol": protocol}
consumer = confluent_kafka.Consumer(settings | {"enable.auto.commit": False} | dict(one.split("=") for one in extra))
consumer.subscribe([subscription], on_assign=report)
for _ in rounds():
    messages = [one for one in consumer.consume(500, 0.2) if not one.error()]
    for one in messages:
        say("read", one.topic(), one.partition(), one.offset())
    if messages and is_told("commit"):
        try:
            consumer.commit(asynchronous=False)
            say("committed")
        except confluent_kafka.KafkaException as error:
            say("rebalanced", error)
consumer.close()
say("stopped")
