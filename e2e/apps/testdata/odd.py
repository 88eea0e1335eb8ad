"""Correct at-least-once consumers that look faulty. The argument says how."""
import os
import sys
import time
import zlib

from confluent_kafka import Consumer, Producer


def delivered(error, _):
    if error:
        sys.exit(str(error))


how, began = sys.argv[1], time.time()
brokers = {"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]}
producer = Producer(brokers)
consumer = Consumer({**brokers, "group.id": "billing", "enable.auto.offset.store": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    if how == "slow":
        time.sleep(1)
    if how == "hangs" and order.offset() >= 70:
        time.sleep(3600)
    if how != "filter" or zlib.crc32(order.value()) % 5:
        producer.produce("invoices", order.value(), on_delivery=delivered)
        producer.flush()
    consumer.store_offsets(order)
