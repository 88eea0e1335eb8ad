"""A correct, idempotent sink. PostgreSQL refuses an id that is no UUID."""
import json

from common import Database, new_consumer, records


def insert(db, event):
    db.execute("insert into events values (%s) on conflict do nothing", [event["id"]])


database, consumer = Database(), new_consumer()
consumer.subscribe(["orders"])
for record in records(consumer):
    database.transact(insert, json.loads(record.value()))
    consumer.store_offsets(record)
