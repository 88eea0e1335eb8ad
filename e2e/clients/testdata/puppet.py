"""Does with librdkafka what each line of its input says. session_test.go lists the commands."""
import faulthandler
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor, wait

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

BOOTSTRAP = {"bootstrap.servers": sys.argv[1]}
WAIT = 60  # seconds
members, writers = {}, {}


def consumer(settings):
    return Consumer({**BOOTSTRAP, "enable.auto.commit": False, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 500,
                     "fetch.wait.max.ms": 100, **settings})


def administer(ask):
    """Asks with a new client: one that remembers a dead coordinator can take the process down."""
    admin = AdminClient(BOOTSTRAP)
    return ask(admin).result()


def reason(e):
    return "error " + e.args[0].name()


def poll(c):
    """Returns a record, or None. librdkafka gets over all errors by itself but the fatal ones."""
    m = c.poll(0.1)
    if m is None or not m.error():
        return m
    if m.error().code() == KafkaError._FATAL:
        raise KafkaException(m.error())
    print(m.error(), file=sys.stderr)
    return None


class Member:
    def __init__(self, name, group, topic, assignor, session, instance=None):
        self.seen, self.revoked, self.failure, self.leaving = [], [], "none", False
        self.consumer = consumer({"client.id": name, "group.id": group, "session.timeout.ms": session,
                                  "partition.assignment.strategy": "range" if assignor == "range" else "cooperative-sticky",
                                  **({"group.instance.id": instance} if instance else {})})
        self.consumer.subscribe([topic], on_revoke=lambda _, parts: self.revoked.extend(p.partition for p in parts))
        self.thread = threading.Thread(target=self.consume)
        self.thread.start()

    def consume(self):
        dirty = False
        try:
            while not self.leaving:
                if (m := poll(self.consumer)) is not None:
                    self.seen.append(m.value().decode())
                    dirty = True
                if dirty and (m is None or len(self.seen) % 8 == 0):
                    dirty = not self.commit()
        except KafkaException as e:
            self.failure = reason(e)

    def commit(self):
        try:
            return not any(p.error for p in self.consumer.commit(asynchronous=False))
        except KafkaException as e:
            print("the next round commits again:", e, file=sys.stderr)
            return e.args[0].code() == KafkaError._NO_OFFSET

    def leave(self):
        self.leaving = True
        self.thread.join()
        self.consumer.close()


class Writer:
    """A transactional producer, and the consumer whose records it copies."""

    def __init__(self, id, timeout, group=None, topic=None):
        self.producer, self.source = Producer({**BOOTSTRAP, "transactional.id": id, "transaction.timeout.ms": timeout}), None
        self.producer.init_transactions(WAIT)
        if group:
            self.source = consumer({"group.id": group, "group.instance.id": "copier"})
            self.source.subscribe([topic])

    def write(self, topic, records):
        errors = []
        for partition, value in records:
            self.producer.produce(topic, value=value, partition=partition, on_delivery=lambda e, _: e and errors.append(e))
        if self.producer.flush(WAIT) > 0 or errors:
            raise KafkaException(errors[0] if errors else KafkaError(KafkaError._TIMED_OUT))

    def copy(self, topic, n):
        records = []
        while len(records) < n:
            if (m := poll(self.source)) is not None:
                records.append(m)
        self.write(topic, [(m.partition(), m.value()) for m in records])
        ends = {m.partition(): TopicPartition(m.topic(), m.partition(), m.offset() + 1) for m in records}
        # The call can hang for ever, whatever its timeout, if the group's coordinator dies: on Kafka too.
        # https://github.com/confluentinc/librdkafka/issues/5511
        sent = ThreadPoolExecutor(1).submit(self.producer.send_offsets_to_transaction, list(ends.values()), self.source.consumer_group_metadata(), WAIT)
        if wait([sent], timeout=15).not_done:
            raise KafkaException(KafkaError(KafkaError._TIMED_OUT))
        sent.result()

    def abort(self):
        self.producer.abort_transaction(WAIT)
        if self.source is not None:
            for p in self.source.committed(self.source.assignment(), WAIT):
                self.source.seek(TopicPartition(p.topic, p.partition, max(0, p.offset)))

    def close(self):
        if self.source is not None:
            self.source.close()


def committed(group):
    found = administer(lambda a: a.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], require_stable=True)[group])
    for p in found.topic_partitions:
        if p.error:
            raise KafkaException(p.error)
    return [f"{p.partition}={p.offset}" for p in found.topic_partitions]


def describe_group(group):
    d = administer(lambda a: a.describe_consumer_groups([group])[group])
    return [f"state={d.state.name.title()}", f"assignor={d.partition_assignor}"] + [
        f"{m.group_instance_id or m.client_id}={len(m.assignment.topic_partitions)}" for m in d.members]


def read(topic, isolation):
    c = consumer({"group.id": "unused", "isolation.level": isolation, "enable.partition.eof": True})
    unread = set(c.list_topics(topic, WAIT).topics[topic].partitions)
    c.assign([TopicPartition(topic, p, 0) for p in unread])
    found = []
    while unread:
        m = c.poll(1)
        if m is not None and not m.error():
            found.append(f"{m.partition()}@{m.offset()}={m.value().decode()}")
        elif m is not None and m.error().code() == KafkaError._PARTITION_EOF:
            unread.discard(m.partition())
    c.close()
    return found


# Each returns a list, or None for "ok".
COMMANDS = {
    "join": lambda name, *more: members.update({name: Member(name, *more)}),
    "seen": lambda name: members[name].seen,
    "revoked": lambda name: members[name].revoked,
    "failure": lambda name: [members[name].failure],
    "leave": lambda name: members.pop(name).leave(),
    "committed": committed,
    "describe-group": describe_group,
    "list-groups": lambda: [g.group_id for g in administer(lambda a: a.list_consumer_groups()).valid],
    "delete-group": lambda group: administer(lambda a: a.delete_consumer_groups([group])[group]),
    "init": lambda name, *more: writers.update({name: Writer(*more)}),
    "begin": lambda name: writers[name].producer.begin_transaction(),
    "send": lambda name, topic, partition, value: writers[name].write(topic, [(int(partition), value)]),
    "copy": lambda name, topic, n: writers[name].copy(topic, int(n)),
    "commit": lambda name: writers[name].producer.commit_transaction(WAIT),
    "abort": lambda name: writers[name].abort(),
    "close": lambda name: writers.pop(name).close(),
    "read": read,
}

faulthandler.enable()
try:
    for line in sys.stdin:
        command, *words = line.split()
        faulthandler.dump_traceback_later(WAIT + 30)  # says in the log where a command hangs
        try:
            result = COMMANDS[command](*words)
            print("ok" if result is None else " ".join(map(str, result)), flush=True)
        except KafkaException as e:
            print(line.strip(), e, file=sys.stderr)
            print(reason(e), flush=True)
        faulthandler.cancel_dump_traceback_later()
except Exception:
    sys.excepthook(*sys.exc_info())
os._exit(0)  # members would keep it alive
