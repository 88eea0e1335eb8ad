"""Correct programs to which Soak must adapt. The first argument names one."""
import json
import sqlite3
import sys

from common import delivered, die, new_consumer, new_producer, records
from confluent_kafka import OFFSET_STORED, OFFSET_BEGINNING, KafkaError, TopicPartition


def partitions(consumer, topic):
    return consumer.list_topics(topic).topics[topic].partitions


def rates_first():
    """It reads all of the topic rates before it joins its group."""
    table, rates = new_consumer({"group.id": "rates", "enable.partition.eof": True}), {}
    unread = set(partitions(table, "rates"))
    table.assign([TopicPartition("rates", p, OFFSET_BEGINNING) for p in unread])
    while unread:
        rate = table.poll(1)
        if rate is not None and not rate.error():
            rates[rate.key().decode()] = float(rate.value())
        elif rate is not None and rate.error().code() == KafkaError._PARTITION_EOF:
            unread.discard(rate.partition())
    if "EUR" not in rates:
        die("there is no rate")
    consumer, producer = new_consumer(), new_producer()
    consumer.subscribe(["orders"])
    for order in records(consumer):
        invoice = {"order": json.loads(order.value())["id"], "rate": rates["EUR"]}
        producer.produce("invoices", json.dumps(invoice), on_delivery=delivered)
        producer.flush()
        consumer.store_offsets(order)


def by_size():
    """It writes when it has 100 orders, and has no timer."""
    consumer, producer, batch = new_consumer(), new_producer(), []
    consumer.subscribe(["orders"], on_revoke=lambda *_: batch.clear())
    for order in records(consumer):
        batch.append(order)
        if len(batch) == 100:
            for order in batch:
                producer.produce("invoices", order.value(), on_delivery=delivered)
            producer.flush()
            for order in batch:
                consumer.store_offsets(order)
            batch.clear()


def window():
    """It lists each partition's orders in windows of their field at, which a later order closes."""
    consumer, producer, windows, length = new_consumer(), new_producer(), {}, int(sys.argv[2])
    consumer.subscribe(["orders"], on_revoke=lambda *_: windows.clear())
    for order in records(consumer):
        value, held = json.loads(order.value()), windows.setdefault(order.partition(), [])
        if held and value["at"] // length > held[0][0]["at"] // length:
            producer.produce("invoices", json.dumps([v["id"] for v, _ in held]), on_delivery=delivered)
            producer.flush()
            consumer.store_offsets(held[-1][1])
            held.clear()
        held.append((value, order))


def own_offsets():
    """Each row of its SQLite file has its offset. With "apart", the offset is saved before the row."""
    db = sqlite3.connect(sys.argv[-1], timeout=30, isolation_level=None)
    db.execute("create table if not exists bills (id, part, at)")
    consumer = new_consumer({"enable.auto.commit": False})
    highest = dict(db.execute("select part, max(at) from bills group by part"))
    first = OFFSET_STORED if "asks-first" in sys.argv else 0
    consumer.assign([TopicPartition("orders", p, highest[p] + 1 if p in highest else first) for p in partitions(consumer, "orders")])
    for order in records(consumer):
        if "apart" in sys.argv:
            db.execute("insert into bills values (null, ?, ?)", [order.partition(), order.offset()])
        db.execute("insert into bills values (?, ?, ?)", [json.loads(order.value())["id"], order.partition(), order.offset()])


globals()[sys.argv[1]]()
