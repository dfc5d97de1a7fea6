"""An idempotent producer that writes numbers to partition 0. Arguments: DIRECTORY BOOTSTRAP TOPIC"""

import time

import confluent_kafka
from script import ARGUMENTS, rounds, say


def report(error, message):
    say("error", error) if error else say("acknowledged", message.value().decode())


bootstrap, topic = ARGUMENTS
producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
for number in rounds():
    producer.produce(topic, str(number), partition=0, on_delivery=report)
    time.sleep(0.05)
    producer.poll(0)
producer.flush()
say("stopped")
