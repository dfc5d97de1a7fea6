"""A producer that is set to the API versions of one Kafka release. Arguments: DIRECTORY BOOTSTRAP TOPIC RELEASE"""

import time

import kafka
from script import ARGUMENTS, rounds, say

bootstrap, topic, release = ARGUMENTS
producer = kafka.KafkaProducer(
    bootstrap_servers=bootstrap,
    client_id=f"pinned-{release}",
    api_version=tuple(map(int, release.split("."))),
    enable_idempotence=False,
)
for number in rounds():
    producer.send(topic, str(number).encode(), partition=0).get(120)
    say("acknowledged", number)
    time.sleep(0.2)
producer.close()
say("stopped")
