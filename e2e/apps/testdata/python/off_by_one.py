"""Writes in transactions. Unless fixed, it commits the last offset that it read, not the next one.

Modelled on https://github.com/confluentinc/librdkafka/issues/1811.
"""
from confluent_kafka import KafkaException, TopicPartition

from common import fixed, new_consumer, new_producer, polls

producer = new_producer({"transactional.id": "billing-1"})
consumer = new_consumer({"enable.auto.commit": False})
batch = []


def retry(call, *args):
    while True:
        try:
            return call(*args)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def write():
    producer.begin_transaction()
    for record in batch:
        producer.produce("invoices", record.value())
    last = {record.partition(): record.offset() for record in batch}
    offsets = [TopicPartition("orders", partition, offset + 1 if fixed else offset) for partition, offset in last.items()]
    retry(producer.send_offsets_to_transaction, offsets, consumer.consumer_group_metadata())
    retry(producer.commit_transaction)
    batch.clear()


retry(producer.init_transactions)
consumer.subscribe(["orders"], on_revoke=lambda *_: batch.clear())
for record in polls(consumer):
    if record is not None:
        batch.append(record)
    if len(batch) >= 10 or batch and record is None:
        write()
consumer.close()
