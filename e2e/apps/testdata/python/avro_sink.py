"""Inserts Avro records every 2 s. Unless fixed, automatic commits cover those that still wait."""
import io
import time

import fastavro

from common import Database, fixed, new_consumer, polls

SCHEMA = fastavro.parse_schema({"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "string"}, {"name": "cents", "type": "long"}]})
FRAME = 5  # Schema Registry's magic byte, and the schema's id

database, consumer = Database(), new_consumer({"enable.auto.offset.store": not fixed})
waiting = []


def insert(db):
    orders = [fastavro.schemaless_reader(io.BytesIO(record.value()[FRAME:]), SCHEMA) for record in waiting]
    db.execute("insert into bills select unnest(%s::text[]) on conflict do nothing", [[order["id"] for order in orders]])


def flush(*_):
    if waiting:
        database.transact(insert)
    if fixed:
        for record in waiting:
            consumer.store_offsets(record)
    waiting.clear()


consumer.subscribe(["orders"], on_revoke=flush)
flushed = time.monotonic()
for record in polls(consumer):
    if record is not None:
        waiting.append(record)
    if time.monotonic() > flushed + 2:
        flush()
        flushed = time.monotonic()
flush()
consumer.close()
