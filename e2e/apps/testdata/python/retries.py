"""Forwards records in order, with many requests in flight. Unless fixed, the producer is not
idempotent, which is librdkafka's default. A request that is retried then lands behind later ones.

Modelled on https://github.com/Blizzard/node-rdkafka/issues/309 and
https://github.com/confluentinc/librdkafka/issues/831.
"""
import time

from common import delivered, fixed, new_consumer, new_producer, polls

producer, consumer = new_producer({"enable.idempotence": fixed}), new_consumer()
last = {}


def checkpoint(*_):
    producer.flush()
    for record in last.values():
        consumer.store_offsets(record)
    last.clear()


consumer.subscribe(["orders"], on_revoke=checkpoint)
flushed = time.monotonic()
for record in polls(consumer):
    if record is not None:
        producer.produce("invoices", record.value(), record.key(), on_delivery=delivered)
        last[record.partition()] = record
    if time.monotonic() > flushed + 1:
        checkpoint()
        flushed = time.monotonic()
checkpoint()
consumer.close()
