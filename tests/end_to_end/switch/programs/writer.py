"""An idempotent producer that writes numbers to the partitions in turn. Arguments: DIRECTORY BOOTSTRAP TOPIC [COUNT]"""

import time

import confluent_kafka
from script import ARGUMENTS, rounds, say


def report(error, message):
    say("error", error) if error else say("acknowledged", message.value().decode())


bootstrap, topic, partitions = [*ARGUMENTS, 1][:3]
producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
for number in rounds():
    producer.produce(topic, str(number), partition=number % int(partitions), on_delivery=report)
    time.sleep(0.05)
    producer.poll(0)
producer.flush()
say("stopped")
