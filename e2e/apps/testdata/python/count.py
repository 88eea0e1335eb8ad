"""Counts each key's orders, and writes the count and the offset in one transaction.

Unless fixed, it saves its counts every 5 s in the folder that is its last argument. Fixed, they are
the metadata of the offset.
"""
import json
import os
import sys
import time

from common import fixed, new_consumer, new_producer, records
from confluent_kafka import KafkaException, TopicPartition

file = os.path.join(sys.argv[-1], "counts")
counts = {}  # by partition and key


def retry(call, *args):
    while True:
        try:
            return call(*args)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def restore(consumer, partitions):
    if fixed:
        for p in consumer.committed(partitions):
            counts[str(p.partition)] = json.loads(p.metadata or "{}")
    elif not counts and os.path.exists(file):
        with open(file) as saved:
            counts.update(json.load(saved))


producer, consumer = new_producer({"transactional.id": "billing-1"}), new_consumer({"enable.auto.commit": False})
retry(producer.init_transactions)
consumer.subscribe(["orders"], on_assign=restore)
saved_at = time.time()
for order in records(consumer):
    own, key = counts.setdefault(str(order.partition()), {}), order.key().decode()
    own[key] = own.get(key, 0) + 1
    producer.begin_transaction()
    producer.produce("invoices", json.dumps({"count": own[key], "last": json.loads(order.value())["id"]}), key)
    offset = TopicPartition("orders", order.partition(), order.offset() + 1, json.dumps(own) if fixed else "")
    retry(producer.send_offsets_to_transaction, [offset], consumer.consumer_group_metadata())
    retry(producer.commit_transaction)
    if not fixed and time.time() > saved_at + 5:
        with open(file + ".new", "w") as new:
            json.dump(counts, new)
        os.replace(file + ".new", file)
        saved_at = time.time()
