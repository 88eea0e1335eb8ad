"""FastStream on confluent-kafka, acknowledging each record after its handler."""
import asyncio
import os

from faststream import AckPolicy, FastStream
from faststream.confluent import KafkaBroker

broker = KafkaBroker(os.environ["SOAK_BOOTSTRAP"].split(","))


@broker.subscriber("orders", group_id="billing", ack_policy=AckPolicy.ACK, auto_offset_reset="earliest")
async def bill(order: dict):
    await asyncio.sleep(1)
    await broker.publish(order, "invoices")


asyncio.run(FastStream(broker).run())
