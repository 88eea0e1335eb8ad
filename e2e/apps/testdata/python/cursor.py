"""An outbox whose relay reads on from the last position that it sent.

Positions are drawn at the insert, so two instances can commit them out of order, and the relay
then skips one. Fixed, the relay deletes what it has sent.

Modelled on https://event-driven.io/en/ordering_in_postgres_outbox/.
"""
import json
import threading
import time

from common import Database, delivered, die, fixed, new_consumer, new_producer, records

producer = new_producer()


def store(db, order):
    db.execute("insert into outbox (order_id) values (%s)", [order])


def send(db):
    cursor = db.execute("select position from relay for update skip locked").fetchone()
    if cursor is None:
        return  # another instance is sending
    if fixed:
        entries = db.execute("delete from outbox returning position, order_id").fetchall()
    else:
        entries = db.execute("select position, order_id from outbox where position > %s", cursor).fetchall()
    for _, order in sorted(entries):
        producer.produce("invoices", json.dumps({"order": order}), on_delivery=delivered)
    producer.flush()
    if entries and not fixed:
        db.execute("update relay set position = %s", [max(entries)[0]])


def relay():
    database = Database()
    while True:
        database.transact(send)
        time.sleep(0.2)


threading.excepthook = lambda failure: die(f"the relay failed: {failure.exc_value!r}")
threading.Thread(target=relay, daemon=True).start()
database, consumer = Database(), new_consumer()
consumer.subscribe(["orders"])
for record in records(consumer):
    database.transact(store, json.loads(record.value())["id"])
    consumer.store_offsets(record)
