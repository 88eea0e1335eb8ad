"""Stores each order in PostgreSQL, exactly once. It waits while the database is down."""
import json
import os
import sys
import time

import psycopg
from confluent_kafka import Consumer

consumer = Consumer({"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"], "group.id": "billing",
                     "enable.auto.offset.store": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    while True:
        try:
            with psycopg.connect(sys.argv[1]) as db:
                db.execute("insert into bills values (%s) on conflict do nothing", [json.loads(order.value())["id"]])
            break
        except psycopg.OperationalError as error:
            print(error, file=sys.stderr)
            time.sleep(1)
    consumer.store_offsets(order)
