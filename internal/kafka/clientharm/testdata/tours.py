"""Does with librdkafka what applications do, and prints what they see. See clients_test.go."""
import logging
import socketserver
import time

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, Producer, TopicCollection, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic

QUIET = logging.getLogger("librdkafka")
QUIET.disabled = True


class Tours(socketserver.StreamRequestHandler):
    def handle(self):
        tour, self.bootstrap, self.name, millis = self.rfile.readline().decode().split()
        self.wait = int(millis) / 1000
        self.clients = []  # they end with this process, as closing one can take long
        self.see("the tour", getattr(self, tour))

    def see(self, what, call):
        try:
            result = call()
        except KafkaException as e:
            result = "error " + e.args[0].name()
        except Exception as e:
            result = "error " + type(e).__name__
        self.wfile.write(f"{what}: {'done' if result is None else result}\n".encode())

    def client(self, kind, settings):
        self.clients.append(kind({"bootstrap.servers": self.bootstrap, "enable.metrics.push": False, "logger": QUIET,
                                  "retry.backoff.ms": 20, "retry.backoff.max.ms": 50, **settings}))
        return self.clients[-1]

    def producer(self, settings={}):
        return self.client(Producer, {"enable.idempotence": True, "linger.ms": 0, **settings})

    def consumer(self, settings={}):
        return self.client(Consumer, {"group.id": self.name, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                                      "heartbeat.interval.ms": 100, "fetch.wait.max.ms": 100, "fetch.error.backoff.ms": 20, **settings})

    def assigned(self, settings={}):
        c = self.consumer(settings)
        c.assign([TopicPartition(self.name, 0)])
        return c

    def send(self, p, topic, partition, key, value):
        results = []
        p.produce(topic, value, key, partition, on_delivery=lambda e, m: results.append("error " + e.name() if e else m.offset()))
        p.flush(self.wait)
        return results

    def write(self, p, partition, *values):
        for value in values:
            self.see("write " + value, lambda: self.send(p, self.name, partition, "key", value))

    def until(self, done):
        end = time.monotonic() + self.wait
        while not done() and time.monotonic() < end:
            pass

    def read(self, c, *last):
        """Reads until it has seen the last records or events."""
        seen = []

        def poll():
            m = c.poll(0.1)
            if m is not None:
                seen.append(m.error().name() if m.error() else m.value().decode())
            return set(last) <= set(seen)
        self.until(poll)
        return sorted(seen)

    def commit(self, c, **what):
        return [p.error.name() for p in c.commit(asynchronous=False, **what) if p.error]

    def records(self):
        p = self.producer()
        self.write(p, 0, "a", "b")
        self.see("write without a key", lambda: self.send(p, self.name + "-compacted", 0, None, "x"))
        c = self.assigned({"enable.partition.eof": True})
        self.see("read to the end", lambda: self.read(c, "b", KafkaError(KafkaError._PARTITION_EOF).name()))
        self.see("watermarks", lambda: c.get_watermark_offsets(TopicPartition(self.name, 0), cached=True))
        self.see("commit", lambda: self.commit(c))
        self.write(p, 0, "c")
        self.see("resume", lambda: self.read(self.assigned(), "c"))

    def group(self):
        p = self.producer()
        self.write(p, 0, "a")
        c = self.consumer({"group.instance.id": "static"})
        c.subscribe([self.name])
        self.see("read", lambda: self.read(c, "a"))
        self.see("commit", lambda: self.commit(c, offsets=[TopicPartition(self.name, 0, 1)]))
        admin = self.client(AdminClient, {})
        self.see("members", lambda: len(admin.describe_consumer_groups([self.name], request_timeout=self.wait)[self.name].result().members))
        self.see("listed", lambda: any(g.group_id == self.name for g in admin.list_consumer_groups(request_timeout=self.wait).result().valid))
        offsets = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(self.name)], request_timeout=self.wait)
        self.see("offsets", lambda: sum(p.offset >= 0 for p in offsets[self.name].result().topic_partitions))
        c.close()
        self.write(p, 0, "b")
        self.write(p, 1, "c")
        successor = self.consumer({"group.instance.id": "static"})
        successor.subscribe([self.name])
        self.see("resume", lambda: self.read(successor, "b", "c"))

    def pair(self):
        both, errors = [self.consumer(), self.consumer()], set()

        def owns(c, partitions):
            if (m := c.poll(0.05)) is not None:
                errors.add(m.error().name())
            return len(c.assignment()) == partitions
        for c in both:
            c.subscribe([self.name])
        self.until(lambda: all([owns(c, 1) for c in both]))
        self.see("partitions", lambda: [len(c.assignment()) for c in both])
        both[0].close()
        self.until(lambda: owns(both[1], 2))
        self.see("partitions after a leave", lambda: len(both[1].assignment()))
        self.see("errors", lambda: sorted(errors))

    def transaction(self):
        p = self.producer({"transactional.id": self.name})
        c = self.assigned()
        p.init_transactions(self.wait)
        p.begin_transaction()
        self.write(p, 0, "a")
        p.send_offsets_to_transaction([TopicPartition(self.name, 1, 0)], c.consumer_group_metadata(), self.wait)
        p.commit_transaction(self.wait)
        self.see("read", lambda: self.read(c, "a"))
        self.see("committed", lambda: c.committed([TopicPartition(self.name, 1)], self.wait)[0].offset)

    def admin(self):
        a = self.client(AdminClient, {})
        topic, within = self.name + "-new", {"request_timeout": self.wait}
        resource = ConfigResource("topic", self.name + "-compacted")

        def partitions(name):
            return len(a.describe_topics(TopicCollection([name]), **within)[name].result().partitions)
        self.see("brokers", lambda: len(a.describe_cluster(**within).result().nodes))
        self.see("create", lambda: a.create_topics([NewTopic(topic, 1, 1)], **within)[topic].result())
        large = NewTopic(self.name + "-large", 1, 9)
        self.see("too many replicas", lambda: "refused" if a.create_topics([large], **within)[large.topic].exception(self.wait) else "created")
        retention = ConfigEntry("retention.ms", "3600000", incremental_operation=AlterConfigOpType.SET)
        altered = ConfigResource("topic", resource.name, incremental_configs=[retention])
        self.see("alter", lambda: a.incremental_alter_configs([altered], **within)[altered].result())
        self.see("grow", lambda: a.create_partitions([NewPartitions(topic, 2)], **within)[topic].result())
        self.see("partitions", lambda: partitions(self.name))
        self.see("a missing topic", lambda: partitions(self.name + "-missing"))
        self.see("config", lambda: a.describe_configs([resource], **within)[resource].result()["cleanup.policy"].value)
        self.see("delete a missing group", lambda: a.delete_consumer_groups([self.name], **within)[self.name].result())
        trimmed = a.delete_records([TopicPartition(self.name, 0, 0)], **within)
        self.see("delete records", lambda: [f.result(self.wait).low_watermark for f in trimmed.values()])
        self.see("delete", lambda: a.delete_topics([topic], **within)[topic].result())


# Each tour has a process of its own, so that a crash of librdkafka is that tour's result.
with socketserver.ForkingTCPServer(("127.0.0.1", 0), Tours) as server:
    print(server.server_address[1], flush=True)
    server.serve_forever()
