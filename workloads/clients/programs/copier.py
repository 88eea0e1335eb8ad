"""Copies a topic with librdkafka. process.go describes its arguments and its output."""

import os
import random
import sys
import threading
import time

import confluent_kafka as kafka

BOOTSTRAP, INPUT, OUTPUT, PREFIX = sys.argv[1:5]
SEED, CHANGE_SECONDS = int(sys.argv[5]), int(sys.argv[6]) / 1000
IDEMPOTENCE, HAS_KIP848 = sys.argv[7] == "true", sys.argv[8] == "true"

POLL, CLOSE, POLL_INTERVAL, BLOCK = 0.3, 4, 8, 15  # seconds
LATE = 1  # Kafka's first rebalance takes 3 s by default

settled, stopping = threading.Event(), threading.Event()


def say(line):
    sys.stdout.write(line.replace("\n", " ") + "\n")  # one write, so that threads do not mix their lines


class Seat:
    """One member after the other has a seat. A mixed group begins with classic members. It has one
    more seat, for a single KIP-848 member that joins during their first rebalance."""

    def __init__(self, tag, mode, seat, members):
        self.tag, self.mode, self.seat, self.members = tag, mode, seat, members
        self.random = random.Random(f"{SEED} {tag} {seat}")
        self.is_first_member, self.is_latecomer = True, seat == members
        self.leaves_at = 0
        self.batch = []
        self.member = None  # the group's metadata at the last assignment

    def run(self):
        copy = {"share": self.copy_in_share_group, "transactions": self.copy_in_transactions}.get(self.mode, self.copy_in_group)
        if self.is_latecomer:
            time.sleep(LATE)
        while not stopping.is_set() and (self.is_first_member or not self.is_latecomer):
            self.leaves_at = time.monotonic() + CHANGE_SECONDS * self.members * (0.5 + self.random.random())
            try:
                copy()
            except Exception as error:
                self.report(error)
                time.sleep(0.5)
            self.is_first_member = False

    def stays(self):
        return not stopping.is_set() and (settled.is_set() or time.monotonic() < self.leaves_at)

    def report(self, error):
        say(f"soak error {self.tag} {error}")

    def report_copied(self, messages):
        say(f"soak copied {self.tag} " + " ".join(m.value().decode(errors="replace") for m in messages))

    def client_settings(self):
        return {
            "bootstrap.servers": BOOTSTRAP,
            "broker.address.family": "v4",  # on ::1, a node's port may be a stranger's
            "client.id": f"librdkafka-{self.tag}-{self.seat}",
            "error_cb": self.report,
        }

    def new_producer(self):
        settings = self.client_settings()
        settings["enable.idempotence"] = IDEMPOTENCE
        if self.mode == "transactions":
            settings.update({"transactional.id": f"{PREFIX}{self.tag}-{self.seat}", "transaction.timeout.ms": 10000})
        return kafka.Producer(settings)

    def new_consumer(self):
        prefers_kip848 = self.is_latecomer if self.is_first_member else self.random.random() < 0.5
        is_kip848 = self.mode == "kip-848" or (self.mode == "mixed" and HAS_KIP848 and prefers_kip848)
        settings = self.client_settings()
        settings.update({
            "group.id": PREFIX + self.tag,
            "auto.offset.reset": "earliest",
            "max.poll.interval.ms": POLL_INTERVAL * 1000,
            "enable.auto.commit": self.mode != "transactions",
            "auto.commit.interval.ms": 1000,
            "enable.auto.offset.store": False,  # by default, it would commit records that have no copy yet
        })
        if is_kip848:
            settings["group.protocol"] = "consumer"
        else:
            settings.update({"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000})
        if self.mode == "classic" and SEED % 2 == 1:  # its members cannot mix this one with others
            settings["partition.assignment.strategy"] = "cooperative-sticky"
        consumer = kafka.Consumer(settings)
        topic = f"^{INPUT}$" if self.random.random() < 1 / 3 else INPUT
        consumer.subscribe([topic], on_assign=self.assigned, on_revoke=self.revoked, on_lost=self.revoked)
        return consumer

    def assigned(self, consumer, _partitions):
        self.member = consumer.consumer_group_metadata()

    def revoked(self, _consumer, partitions):
        gone = {p.partition for p in partitions}
        self.batch = [m for m in self.batch if m.partition() not in gone]

    def poll(self, consumer):
        """Takes one message at a time, as a batch of the library may outlast its assignment."""
        self.batch = []
        message = consumer.poll(POLL)
        while message is not None:
            if message.error():
                self.report(message.error())
            else:
                self.batch.append(message)
            message = consumer.poll(0) if len(self.batch) < 500 else None
        return self.batch

    def send(self, producer, messages):
        """Returns the list that gets the errors of their delivery."""
        errors = []

        def delivered(error, _message):
            if error:
                errors.append(error)

        for m in messages:
            value = self.tag.encode() + b" " + m.value()
            producer.produce(OUTPUT, value, m.key(), partition=m.partition(), headers=m.headers(), on_delivery=delivered)
        return errors

    def copy(self, producer, messages):
        if not messages:
            return
        errors = self.send(producer, messages)
        while producer.flush(POLL) > 0:
            pass
        if errors:
            raise kafka.KafkaException(errors[0])
        self.report_copied(messages)

    def copy_in_group(self):
        """The library commits the stored offsets by itself: from time to time, before a rebalance and at the close."""
        producer, consumer = self.new_producer(), self.new_consumer()
        try:
            while self.stays():
                self.copy_and_store(producer, consumer)
            if self.random.random() < 1 / 6:  # its heartbeats go on, until it leaves the group by itself
                settled.wait(POLL_INTERVAL + 1)
                self.copy_and_store(producer, consumer)
        finally:
            consumer.close()

    def copy_and_store(self, producer, consumer):
        messages = self.poll(consumer)
        self.copy(producer, messages)
        for m in messages:
            consumer.store_offsets(m)

    def copy_in_share_group(self):
        """The close sends the last acknowledgements."""
        settings = self.client_settings()
        settings.update({"group.id": PREFIX + self.tag, "share.acknowledgement.mode": "explicit"})
        producer, consumer = self.new_producer(), kafka.ShareConsumer(settings)
        try:
            consumer.subscribe([INPUT])
            while self.stays():
                polled = list(consumer.poll(POLL))
                for m in polled:
                    if m.error():
                        raise kafka.KafkaException(m.error())
                self.copy(producer, polled)
                for m in polled:
                    is_released = self.random.random() < 0.05
                    consumer.acknowledge(m, kafka.AcknowledgeType.RELEASE if is_released else kafka.AcknowledgeType.ACCEPT)
        finally:
            consumer.close()

    def copy_in_transactions(self):
        """After a failed transaction, the same producer aborts and goes on."""
        producer = self.new_producer()
        producer.init_transactions(BLOCK)
        consumer = self.new_consumer()
        try:
            while self.stays():
                messages = self.poll(consumer)
                if messages and not self.transact(producer, messages):
                    producer.abort_transaction(BLOCK)
                    for partition, offset in {m.partition(): m.offset() for m in reversed(messages)}.items():
                        consumer.seek(kafka.TopicPartition(INPUT, partition, offset))
        finally:
            consumer.close()

    def transact(self, producer, messages):
        """Gives some transactions up: with their records still on the way, or after their offsets."""
        fate = self.random.randrange(10)
        ends = {m.partition(): m.offset() + 1 for m in messages}
        producer.begin_transaction()
        try:
            self.send(producer, messages)
            if fate == 0:
                return False
            producer.send_offsets_to_transaction([kafka.TopicPartition(INPUT, p, end) for p, end in ends.items()], self.member, BLOCK)
            if fate == 1:
                return False
            producer.commit_transaction(BLOCK)
        except kafka.KafkaException as error:
            if not error.args[0].txn_requires_abort():  # its outcome is unknown, so the next member must settle it
                raise
            self.report(error)
            return False
        self.report_copied(messages)
        return True


def main():
    threads = []
    for group in sys.argv[9:]:
        tag, mode, members = group.split(":")
        seats = int(members) + (1 if mode == "mixed" and HAS_KIP848 else 0)
        threads += [threading.Thread(target=Seat(tag, mode, seat, int(members)).run) for seat in range(seats)]
    for thread in threads:
        thread.start()
    for _ in sys.stdin:
        settled.set()
    stopping.set()
    settled.set()
    deadline = time.monotonic() + CLOSE
    for thread in threads:
        thread.join(max(0, deadline - time.monotonic()))
    os._exit(0)  # a member may be blocked in the library


main()
