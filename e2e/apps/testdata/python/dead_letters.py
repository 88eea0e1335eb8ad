"""Sends invalid orders to a dead-letter topic. Unless fixed, it does not wait for that write."""
import json

from common import delivered, fixed, new_consumer, new_producer, records

invoices, dead_letters, consumer = new_producer(), new_producer(), new_consumer()
consumer.subscribe(["orders"])
for record in records(consumer):
    try:
        order = json.loads(record.value())
        invoice = {"order": order["id"], "cents": int(order["cents"])}
    except (ValueError, KeyError) as error:
        dead_letters.produce("orders-dlq", record.value(), headers={"error": repr(error)}, on_delivery=delivered)
        if fixed:
            dead_letters.flush()
    else:
        invoices.produce("invoices", json.dumps(invoice), on_delivery=delivered)
        invoices.flush()
    dead_letters.poll(0)
    consumer.store_offsets(record)
dead_letters.flush()
