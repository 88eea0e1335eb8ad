"""A correct join: it ships an order once it is paid. The half that comes first waits in a table."""
import json

from common import Database, delivered, new_consumer, new_producer, records


def complete(db, order, topic):
    return db.execute("""insert into halves values (%s, %s, %s) on conflict (id) do update
                         set ordered = halves.ordered or excluded.ordered, paid = halves.paid or excluded.paid
                         returning ordered and paid""", [order, topic == "orders", topic == "payments"]).fetchone()[0]


database, producer, consumer = Database(), new_producer(), new_consumer()
consumer.subscribe(["orders", "payments"])
for record in records(consumer):
    order = json.loads(record.value())["id" if record.topic() == "orders" else "order"]
    if database.transact(complete, order, record.topic()):
        producer.produce("shipments", json.dumps({"order": order}), on_delivery=delivered)
        producer.flush()
    consumer.store_offsets(record)
