"""Turns each order into an invoice, at least once."""
import json
import os
import sys

from confluent_kafka import Consumer, Producer


def delivered(error, _):
    if error:
        sys.exit(f"the invoice was not written: {error}")


brokers = {"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]}
producer = Producer(brokers)
consumer = Consumer({**brokers, "group.id": "billing",
                     "enable.auto.offset.store": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    invoice = {"order": json.loads(order.value())["id"]}
    producer.produce("invoices", json.dumps(invoice), on_delivery=delivered)
    producer.flush()
    consumer.store_offsets(order)
