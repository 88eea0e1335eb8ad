"""What the programs in this folder share. Each takes "fixed" as an argument, and its database last."""
import os
import signal
import sys
import time

from confluent_kafka import Consumer, Producer

fixed = "fixed" in sys.argv
brokers = {"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]}


def new_consumer(settings=None):
    """Unless the settings differ, it commits only what store_offsets was given."""
    return Consumer({**brokers, "group.id": "billing", "auto.offset.reset": "earliest",
                     "enable.auto.offset.store": False, **(settings or {})})


def new_producer(settings=None):
    return Producer({**brokers, **(settings or {})})


def die(why):
    """Ends the process from any thread or callback, and commits nothing."""
    print(why, file=sys.stderr, flush=True)
    os._exit(1)


def delivered(error, _):
    if error:
        die(f"a record was not written: {error}")


def polls(consumer):
    """Yields each record, or None while there is none. It ends at SIGTERM."""
    stop = []
    signal.signal(signal.SIGTERM, lambda *_: stop.append(True))
    while not stop:
        record = consumer.poll(0.2)
        if record is not None and record.error():
            (die if record.error().fatal() else print)(record.error())
            record = None
        yield record


def records(consumer):
    """Yields each record, and leaves the group at SIGTERM."""
    yield from (record for record in polls(consumer) if record is not None)
    consumer.close()


class Database:
    """A connection that is opened again when it breaks."""

    def __init__(self):
        self.connection = None

    def transact(self, work, *args):
        """Repeats work until it is committed. It must be idempotent, as a response can be lost."""
        import psycopg  # slow, and not every program needs it
        while True:
            try:
                self.connection = self.connection or psycopg.connect(sys.argv[-1], connect_timeout=5)
                result = work(self.connection, *args)
                self.connection.commit()
                return result
            except (psycopg.OperationalError, psycopg.errors.IdleInTransactionSessionTimeout) as error:
                print(error, file=sys.stderr)
                if self.connection:
                    self.connection.close()
                self.connection = None
                time.sleep(0.5)
