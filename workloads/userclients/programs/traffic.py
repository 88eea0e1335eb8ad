"""Runs a user's producers and consumers with librdkafka. program.go describes its arguments and its output."""

import os
import random
import sys
import threading
import time

import confluent_kafka as kafka

BOOTSTRAP, TOPIC = sys.argv[1:3]
SEND_EVERY, SMALLEST, LARGEST = int(sys.argv[3]) / 1e6, int(sys.argv[4]), int(sys.argv[5])
KEYS, RECORDS_IN_TRANSACTION = 1000, 10
PADDING = random.Random(1).getrandbits(4 * LARGEST + 4).to_bytes(LARGEST // 2 + 1, "big").hex().encode()  # it compresses to a half

stopping = threading.Event()


def say(line):
    sys.stdout.write(line.replace("\n", " ") + "\n")  # one write, so that threads do not mix their lines


def recovers_from(tag, error):
    """As an application would, it reports an error that reaches it. It returns whether to begin anew."""
    is_refusal = isinstance(error, kafka.KafkaException) and error.args[0].code() == kafka.KafkaError._INVALID_ARG
    say(f"soak {'refused' if is_refusal else 'error'} {tag} {error}")
    time.sleep(0.5)
    return not is_refusal


class Sender:
    def __init__(self, tag, settings):
        self.tag, self.settings = tag, settings
        self.random, self.number = random.Random(2), 0

    def run(self):
        transacts = "transactional.id" in self.settings
        while not stopping.is_set():
            try:
                producer = kafka.Producer(self.settings)
                if transacts:
                    producer.init_transactions()
                while not stopping.is_set():
                    (self.transact if transacts else self.send)(producer)
                producer.flush()
            except Exception as error:
                if not recovers_from(self.tag, error):
                    return
        say(f"soak done {self.tag}")

    def await_next(self, producer):
        """Serves the reports of deliveries meanwhile, and returns the record's value and key."""
        due = time.monotonic() + SEND_EVERY
        while time.monotonic() < due:
            producer.poll(max(0.001, due - time.monotonic()))
        self.number += 1
        name = f"{self.tag} {self.number} ".encode()
        size = int(SMALLEST * (LARGEST / SMALLEST) ** self.random.random())
        return name + PADDING[len(name):size], f"key-{self.random.randrange(KEYS)}"

    def report(self, number, began, error):
        outcome = f"{self.tag} {number} {int((time.monotonic() - began) * 1e6)}"
        say(f"soak failed {outcome} {error}" if error else f"soak acked {outcome}")

    def send(self, producer):
        value, key = self.await_next(producer)
        number, began = self.number, time.monotonic()
        try:
            producer.produce(TOPIC, value, key, on_delivery=lambda error, _: self.report(number, began, error))
        except (BufferError, kafka.KafkaException) as error:
            self.report(number, began, error)
            if isinstance(error, kafka.KafkaException) and error.args[0].code() == kafka.KafkaError._FATAL:
                raise

    def transact(self, producer):
        """Its records count as acknowledged once it is committed. The pauses between them are no wait."""
        began, failure = {}, None
        try:
            producer.begin_transaction()
            while len(began) < RECORDS_IN_TRANSACTION:
                pause_began = time.monotonic()
                value, key = self.await_next(producer)
                pause = time.monotonic() - pause_began
                began = {number: at + pause for number, at in began.items()}
                began[self.number] = time.monotonic()
                producer.produce(TOPIC, value, key)
            producer.commit_transaction()
        except kafka.KafkaException as error:
            failure = error
        for number, at in began.items():
            self.report(number, at, failure)
        if failure:
            producer.abort_transaction()  # it raises if the producer cannot go on


def consume(tag, settings):
    while True:
        try:
            consumer = kafka.Consumer(settings)
            try:
                consumer.subscribe([TOPIC])
                while True:
                    take_batch(tag, consumer, commits_itself=settings.get("enable.auto.commit") == "false")
            finally:
                consumer.close()
        except Exception as error:
            if not recovers_from(tag, error):
                return


def take_batch(tag, consumer, commits_itself):
    got, message = 0, consumer.poll(0.3)
    while message is not None:
        if message.error():
            say(f"soak error {tag} {message.error()}")
        else:
            got += 1
            say(f"soak got {tag} " + " ".join(message.value()[:48].decode().split(" ")[:2]))
        message = consumer.poll(0) if got < 500 else None
    if got and commits_itself:
        try:
            consumer.commit(asynchronous=False)
        except kafka.KafkaException as error:  # the next commit covers these records
            say(f"soak error {tag} {error}")


def main():
    for client in sys.argv[6:]:
        role, tag, pairs = client.split(":", 2)
        settings = dict(pair.split("=") for pair in pairs.split(";"))
        settings.update({"bootstrap.servers": BOOTSTRAP, "broker.address.family": "v4"})  # on ::1, a node's port may be a stranger's
        run = Sender(tag, settings).run if role == "producer" else lambda tag=tag, settings=settings: consume(tag, settings)
        threading.Thread(target=run, daemon=True).start()
    for _ in sys.stdin:
        stopping.set()
    os._exit(0)  # a client may be blocked in the library


main()
