"""Stores each order in PostgreSQL. It loses the orders that come while the database is down."""
import json
import os
import sys

import psycopg
from confluent_kafka import Consumer

consumer = Consumer({"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"], "group.id": "billing",
                     "enable.auto.offset.store": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    try:
        with psycopg.connect(sys.argv[1]) as db:
            db.execute("insert into bills values (%s) on conflict do nothing", [json.loads(order.value())["id"]])
    except psycopg.OperationalError as error:
        print(error, file=sys.stderr)
    consumer.store_offsets(order)
