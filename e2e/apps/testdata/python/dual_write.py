"""Stores each order, and publishes an invoice if the order is new.

Fixed, the invoice goes to an outbox in the order's transaction, and a relay publishes it. With
"leases" too, the relay claims entries for a minute instead of locking them.
"""
import json
import sys
import threading
import time

from common import Database, delivered, die, fixed, new_consumer, new_producer, records

producer = new_producer()


def publish(orders):
    for order in orders:
        producer.produce("invoices", json.dumps({"order": order}), on_delivery=delivered)
    producer.flush()


def store(db, order):
    new = db.execute("insert into bills values (%s) on conflict do nothing", [order]).rowcount > 0
    if new and fixed:
        db.execute("insert into outbox (order_id) values (%s)", [order])
    return new


def send(db, entries):
    if entries:
        publish(order for _, order in entries)
        db.execute("delete from outbox where position = any(%s)", [[position for position, _ in entries]])


def send_locked(db):
    send(db, db.execute("select position, order_id from outbox order by 1 limit 100 for update skip locked").fetchall())


def claim(db):
    return db.execute("""update outbox set leased_until = now() + interval '60 s' where position in (
                           select position from outbox where leased_until is null or leased_until < now()
                           order by 1 limit 100 for update skip locked)
                         returning position, order_id""").fetchall()


def relay():
    database = Database()
    while True:
        if "leases" in sys.argv:
            database.transact(send, database.transact(claim))
        else:
            database.transact(send_locked)
        time.sleep(0.2)


if fixed:
    threading.excepthook = lambda failure: die(f"the relay failed: {failure.exc_value!r}")
    threading.Thread(target=relay, daemon=True).start()
database, consumer = Database(), new_consumer()
consumer.subscribe(["orders"])
for record in records(consumer):
    order = json.loads(record.value())["id"]
    if database.transact(store, order) and not fixed:
        publish([order])
    consumer.store_offsets(record)
