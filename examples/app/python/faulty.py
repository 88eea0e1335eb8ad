"""Turns each order into an invoice. It loses orders in a crash: docs/your-app.md shows why."""
import json
import os

from confluent_kafka import Consumer, Producer

brokers = {"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]}
producer = Producer(brokers)
consumer = Consumer({**brokers, "group.id": "billing"})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    invoice = {"order": json.loads(order.value())["id"]}
    producer.produce("invoices", json.dumps(invoice))
    producer.poll(0)
