"""Writes in transactions. The offsets are committed in them, or with "outside" after them."""
import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer

brokers = {"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]}
producer = Producer({**brokers, "transactional.id": "billing-1"})
consumer = Consumer({**brokers, "group.id": "billing", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
outside = sys.argv[1:] == ["outside"]


def retry(call, *args):
    while True:
        try:
            return call(*args)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


retry(producer.init_transactions)
consumer.subscribe(["orders"])
while True:
    orders = [m for m in consumer.consume(50, 0.2) if not m.error()]
    if not orders:
        continue
    producer.begin_transaction()
    for order in orders:
        producer.produce("invoices", order.value(), order.key())
    if not outside:
        retry(producer.send_offsets_to_transaction, consumer.position(consumer.assignment()), consumer.consumer_group_metadata())
    retry(producer.commit_transaction)
    if outside:
        consumer.commit(asynchronous=False)
