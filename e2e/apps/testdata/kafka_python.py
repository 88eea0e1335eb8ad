"""kafka-python, committing only what is written."""
import os

from kafka import KafkaConsumer, KafkaProducer

brokers = os.environ["SOAK_BOOTSTRAP"].split(",")
producer = KafkaProducer(bootstrap_servers=brokers, acks="all")
consumer = KafkaConsumer("orders", bootstrap_servers=brokers, group_id="billing", enable_auto_commit=False)
while True:
    writes = [producer.send("invoices", r.value) for records in consumer.poll(1000).values() for r in records]
    for write in writes:
        write.get()
    if writes:
        consumer.commit()
