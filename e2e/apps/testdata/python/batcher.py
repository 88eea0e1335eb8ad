"""Writes in batches. When it loses partitions it commits, and unless fixed it drops its batch."""
import time

from confluent_kafka import KafkaException

from common import delivered, fixed, new_consumer, new_producer, polls

producer = new_producer()
consumer = new_consumer({"enable.auto.commit": False, "enable.auto.offset.store": True})
batch = []


def write():
    for record in batch:
        producer.produce("invoices", record.value(), on_delivery=delivered)
    producer.flush()


def commit():
    batch.clear()
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        print(error, flush=True)  # the next commit covers these records, or they come again


def revoked(*_):
    if fixed:
        write()
    commit()


consumer.subscribe(["orders"], on_revoke=revoked)
due = 0
for record in polls(consumer):
    if record is not None:
        if not batch:
            due = time.monotonic() + 2
        batch.append(record)
    if len(batch) >= 500 or batch and time.monotonic() > due:
        write()
        commit()
write()
commit()
consumer.close()
