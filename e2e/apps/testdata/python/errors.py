"""Programs that meet an error which no client retries. The first argument names one.

A program with a dependency takes its URL last.
"""
import json
import sys
import threading
import time
import urllib.error
import urllib.request

from common import delivered, die, fixed, new_consumer, new_producer, records

http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def write(producer, value):
    producer.produce("invoices", value, on_delivery=delivered)
    producer.flush()


def flush_only(consumer):
    """Unless fixed, it takes the return of flush for success."""
    producer = new_producer()
    for order in records(consumer):
        producer.produce("invoices", order.value(), on_delivery=delivered if fixed else None)
        producer.flush()
        consumer.store_offsets(order)


def last_only(consumer):
    """Unless fixed, it checks only the last write of each batch."""
    producer = new_producer()
    while True:
        batch = [order for order in consumer.consume(100, 0.01) if not order.error()]
        for order in batch:
            producer.produce("invoices", order.value(), on_delivery=delivered if fixed or order is batch[-1] else None)
            producer.flush()
        for order in batch:
            consumer.store_offsets(order)


def two_steps(consumer):
    """Orders pass through the topic enriched. Unless fixed, it checks only its writes to the output."""
    producer = new_producer()
    consumer.subscribe(["orders", "enriched"])
    for order in records(consumer):
        if order.topic() == "enriched":
            write(producer, order.value())
        else:
            producer.produce("enriched", order.value(), on_delivery=delivered if fixed else None)
            producer.flush()
        consumer.store_offsets(order)


def parks(consumer):
    """Correct: it keeps an order whose invoice is rejected in a topic that is no output."""
    producer = new_producer()
    for order in records(consumer):
        errors = []
        producer.produce("invoices", order.value(), on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if any(errors):
            producer.produce("parked", order.value(), on_delivery=delivered)
            producer.flush()
        consumer.store_offsets(order)


def thread_dies(consumer):
    """A failed commit ends its thread. Unless fixed, the process lives on."""
    def work():
        producer = new_producer()
        while True:
            order = consumer.poll(0.2)
            if order is not None and not order.error():
                write(producer, order.value())
                consumer.commit(order, asynchronous=False)

    worker = threading.Thread(target=work, daemon=True)
    worker.start()
    while worker.is_alive() or not fixed:
        time.sleep(0.2)
    die("the consumer has ended")


def registry_skip(consumer):
    """It caches a schema. Unless fixed, it takes a failing registry for a malformed order."""
    producer, schema = new_producer(), None
    for order in records(consumer):
        try:
            schema = schema or json.load(http.open(sys.argv[-1] + "/schema", timeout=5))
            invoice = {field: json.loads(order.value())[field] for field in schema["fields"]}
        except ((ValueError, KeyError) if fixed else Exception) as error:
            print("skipping an order:", error, file=sys.stderr)
        else:
            write(producer, json.dumps(invoice))
        consumer.store_offsets(order)


def http_status(consumer):
    """It retries while the connection fails. Unless fixed, it takes any response for success."""
    def post(order):
        try:
            return http.open(sys.argv[-1] + "/charges", order.value(), timeout=5).close() is None
        except urllib.error.HTTPError:
            return not fixed
        except OSError:
            return False

    for order in records(consumer):
        if "looks-up" in sys.argv:  # it exits if that fails
            http.open(f"{sys.argv[-1]}/customers/{order.offset()}", timeout=5).close()
        while not post(order):
            time.sleep(0.5)
        consumer.store_offsets(order)


orders = new_consumer()
orders.subscribe(["orders"])
globals()[sys.argv[1]](orders)
