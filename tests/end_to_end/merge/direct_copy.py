"""What `mirrorpid merge` refuses to do: copying batches with their producer IDs straight to a broker."""

from tests.end_to_end.topic_reader import read_batches


def copy_directly(source, destination, topic, into):
    """Sends the batches outside transactions, and returns how many records the destination has acknowledged."""
    acknowledged = 0
    leaders = destination.leaders(into)
    for partition, batches in read_batches(source, topic).items():
        with destination.connect(leaders[partition]) as connection:
            for batch in (one for one in batches if not one.is_transactional):
                data = [{"index": partition, "records": bytes(8) + batch.data[8:]}]  # a producer's base offset is 0
                response = connection.call("Produce", 9, {"topic_data": [{"name": into, "partition_data": data}]})
                if response["responses"][0]["partition_responses"][0]["error_code"] == 0:
                    acknowledged += batch.count
    return acknowledged
