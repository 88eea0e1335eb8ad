"""Keeps its offsets in the database. Unless fixed, the row and the offset are two transactions."""
import json
import sys

import psycopg
from confluent_kafka import OFFSET_BEGINNING, TopicPartition

from common import fixed, new_consumer, records

db = psycopg.connect(sys.argv[-1], autocommit=True)
consumer = new_consumer({"enable.auto.commit": False})
stored = dict(db.execute("select partition, next from offsets"))
partitions = consumer.list_topics("orders").topics["orders"].partitions
consumer.assign([TopicPartition("orders", p, stored.get(p, OFFSET_BEGINNING)) for p in partitions])


def bill(record):
    db.execute("insert into ledger values (%s)", [json.loads(record.value())["id"]])


def advance(record):
    """False if the offset is further already: a killed process's commit can arrive late."""
    return db.execute("""insert into offsets values (%s, %s) on conflict (partition)
                         do update set next = excluded.next where offsets.next < excluded.next""",
                      [record.partition(), record.offset() + 1]).rowcount > 0


for record in records(consumer):
    if fixed:
        with db.transaction():
            if advance(record):
                bill(record)
    else:
        bill(record)
        advance(record)
