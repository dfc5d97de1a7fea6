"""The consumer that ../test_switch_gaps.py describes, with aiokafka."""

import asyncio

import aiokafka
from script import ARGUMENTS, say


async def main(bootstrap, topic, name, mode):
    consumer = aiokafka.AIOKafkaConsumer(bootstrap_servers=bootstrap, group_id=name if mode == "group" else None)
    await consumer.start()
    if mode == "group":
        consumer.subscribe([topic])
    else:
        consumer.assign([aiokafka.TopicPartition(topic, 0)])
    async for record in consumer:
        if record.value.startswith(b"!"):
            say("read", record.value.decode())


asyncio.run(main(*ARGUMENTS))
