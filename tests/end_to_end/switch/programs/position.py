"""The consumer that ../test_switch_gaps.py describes, with librdkafka."""

import confluent_kafka
from script import ARGUMENTS, rounds, say

bootstrap, topic, name, mode = ARGUMENTS
consumer = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": name})
if mode == "group":
    consumer.subscribe([topic])
else:
    consumer.assign([confluent_kafka.TopicPartition(topic, 0)])
for _ in rounds():
    for message in consumer.consume(5000, 0.5):
        if message.error():
            say("error", message.error().str())
        elif message.value().startswith(b"!"):
            say("read", message.value().decode())
