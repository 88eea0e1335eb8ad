import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** What Java's own client sees of a cluster, a line each. Addresses, ids and times are left out, so that two clusters can be compared. */
public class Client {
    static Properties with(String bootstrap, Object... more) {
        Properties p = new Properties();
        p.put("bootstrap.servers", bootstrap);
        for (int i = 0; i < more.length; i += 2) p.put((String) more[i], more[i + 1]);
        return p;
    }

    static void say(String step, Callable<Object> does) {
        String result;
        try {
            result = String.valueOf(does.call());
        } catch (ExecutionException e) {
            result = e.getCause().getClass().getSimpleName();
        } catch (Exception e) {
            result = e.getClass().getSimpleName();
        }
        System.out.println(step + ": " + result);
    }

    /** Asks again until the answer is what it must become: brokers answer from copies of the metadata, which may lag. */
    static void sayOnce(String step, String becomes, Callable<Object> does) {
        say(step, () -> {
            Object last = null;
            for (int i = 0; i < 50 && !becomes.equals(last); i++) {
                if (i > 0) Thread.sleep(200);
                try {
                    last = does.call();
                } catch (ExecutionException e) {
                    last = e.getCause().getClass().getSimpleName();
                }
            }
            return last;
        });
    }

    static Producer<String, String> producer(String bootstrap, Object... more) {
        return new KafkaProducer<>(with(bootstrap, more), new StringSerializer(), new StringSerializer());
    }

    static List<ConsumerRecord<String, String>> read(String bootstrap, String topic, int partitions) {
        List<ConsumerRecord<String, String>> all = new ArrayList<>();
        try (Consumer<String, String> c = new KafkaConsumer<>(with(bootstrap), new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> parts = new ArrayList<>();
            for (int i = 0; i < partitions; i++) parts.add(new TopicPartition(topic, i));
            c.assign(parts);
            c.seekToBeginning(parts);
            Map<TopicPartition, Long> ends = c.endOffsets(parts);
            long until = System.nanoTime() + 60_000_000_000L;
            while (System.nanoTime() < until && parts.stream().anyMatch(p -> c.position(p) < ends.get(p)))
                c.poll(Duration.ofMillis(200)).forEach(all::add);
        }
        return all;
    }

    public static void main(String[] args) throws Exception {
        String bootstrap = args[1], topic = args[2];
        if (args[0].equals("load")) {
            load(bootstrap, topic, Integer.parseInt(args[3]));
            return;
        }
        if (args[0].equals("idle")) {
            idle(bootstrap, topic);
            return;
        }
        try (Admin admin = Admin.create(with(bootstrap))) {
            NewTopic wanted = new NewTopic(topic, 3, (short) 3).configs(Map.of("retention.ms", "-1"));
            say("create", () -> {
                CreateTopicsResult r = admin.createTopics(List.of(wanted));
                r.all().get();
                return r.numPartitions(topic).get() + " partitions, " + r.replicationFactor(topic).get() + " replicas, retention.ms " + r.config(topic).get().get("retention.ms").value();
            });
            say("create again", () -> admin.createTopics(List.of(wanted)).all().get());
            say("create the topic of offsets again", () -> admin.createTopics(List.of(new NewTopic("__consumer_offsets", 1, (short) 1))).all().get() == null ? "created" : "");
            say("create with a bad name", () -> admin.createTopics(List.of(new NewTopic("a b", 1, (short) 1))).all().get());
            say("create with too many replicas", () -> admin.createTopics(List.of(new NewTopic(topic + "-x", 1, (short) 9))).all().get());
            sayOnce("describe", "3 partitions, in sync 3, internal false", () -> {
                TopicDescription d = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
                return d.partitions().size() + " partitions, in sync " + d.partitions().get(0).isr().size() + ", internal " + d.isInternal();
            });
            say("describe a missing topic", () -> admin.describeTopics(List.of("missing")).allTopicNames().get());
            say("brokers", () -> admin.describeCluster().nodes().get().size());
            ConfigResource r = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            say("set a config", () -> admin.incrementalAlterConfigs(Map.of(r, List.of(new AlterConfigOp(new ConfigEntry("max.message.bytes", "900000"), AlterConfigOp.OpType.SET)))).all().get());
            say("set a bad config", () -> admin.incrementalAlterConfigs(Map.of(r, List.of(new AlterConfigOp(new ConfigEntry("max.message.bytes", "x"), AlterConfigOp.OpType.SET)))).all().get());
            sayOnce("read configs", "900000, -1, delete", () -> {
                Config c = admin.describeConfigs(List.of(r)).all().get().get(r);
                return c.get("max.message.bytes").value() + ", " + c.get("retention.ms").value() + ", " + c.get("cleanup.policy").value();
            });
            say("a broker's configs", () -> {
                ConfigResource b = new ConfigResource(ConfigResource.Type.BROKER, "1");
                return admin.describeConfigs(List.of(b)).all().get().get(b).get("default.replication.factor").value();
            });
            for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd"))
                say("produce with " + codec, () -> {
                    try (Producer<String, String> p = producer(bootstrap, "compression.type", codec, "linger.ms", 20)) {
                        List<Future<RecordMetadata>> sent = new ArrayList<>();
                        for (long at = 1000; at <= 3000; at += 1000) sent.add(p.send(new ProducerRecord<>(topic, 0, at, codec, codec + at)));
                        StringBuilder offsets = new StringBuilder();
                        for (Future<RecordMetadata> f : sent) offsets.append(f.get().offset()).append(' ');
                        return offsets.toString().trim();
                    }
                });
            say("produce too much", () -> {
                try (Producer<String, String> p = producer(bootstrap, "max.request.size", 2_000_000)) {
                    return p.send(new ProducerRecord<>(topic, 0, null, "x".repeat(950_000))).get().offset();
                }
            });
            say("read", () -> {
                StringBuilder all = new StringBuilder();
                for (ConsumerRecord<String, String> x : read(bootstrap, topic, 3)) all.append(x.offset()).append('=').append(x.value()).append(' ');
                return all.toString().trim();
            });
            TopicPartition first = new TopicPartition(topic, 0);
            for (long at : new long[] {0, 2500, 3000, 3001})
                say("offset at " + at, () -> {
                    try (Consumer<String, String> c = new KafkaConsumer<>(with(bootstrap), new StringDeserializer(), new StringDeserializer())) {
                        OffsetAndTimestamp o = c.offsetsForTimes(Map.of(first, at)).get(first);
                        return o == null ? "none" : o.offset() + " of " + o.timestamp();
                    }
                });
            say("latest offset", () -> admin.listOffsets(Map.of(first, OffsetSpec.latest())).all().get().get(first).offset());
            say("more partitions", () -> admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(5))).all().get());
            say("fewer partitions", () -> admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all().get());
            say("delete", () -> admin.deleteTopics(List.of(topic)).all().get());
            say("delete again", () -> admin.deleteTopics(List.of(topic)).all().get());
        }
    }

    /** Writes, waits until retention has deleted that, prints "idle", waits for a line, and writes again with the same producer. */
    static void idle(String bootstrap, String topic) throws Exception {
        try (Admin admin = Admin.create(with(bootstrap)); Producer<String, String> p = producer(bootstrap, "delivery.timeout.ms", 30_000, "request.timeout.ms", 5_000)) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of("retention.ms", "1000")))).all().get();
            for (int i = 0; i < 3; i++) p.send(new ProducerRecord<>(topic, "before")).get();
            TopicPartition first = new TopicPartition(topic, 0);
            while (admin.listOffsets(Map.of(first, OffsetSpec.earliest())).all().get().get(first).offset() < 3) Thread.sleep(200);
            System.out.println("idle");
            System.in.read();
            say("after", () -> p.send(new ProducerRecord<>(topic, "after")).get().offset());
        }
    }

    /** Writes for some seconds, and counts what was acknowledged and is not there, or there twice. */
    static void load(String bootstrap, String topic, int seconds) throws Exception {
        try (Admin admin = Admin.create(with(bootstrap))) {
            admin.createTopics(List.of(new NewTopic(topic, 6, (short) 3))).all().get();
        }
        Set<String> acked = ConcurrentHashMap.newKeySet();
        System.out.println("writing");
        try (Producer<String, String> p = producer(bootstrap, "delivery.timeout.ms", 60_000, "request.timeout.ms", 5_000, "linger.ms", 5)) {
            long end = System.nanoTime() + seconds * 1_000_000_000L;
            for (int i = 0; System.nanoTime() < end; i++) {
                String value = "v" + i;
                p.send(new ProducerRecord<>(topic, i % 6, null, value), (m, e) -> { if (e == null) acked.add(value); });
                if (i % 5 == 0) Thread.sleep(2);
            }
        }
        Map<String, Integer> found = new HashMap<>();
        for (ConsumerRecord<String, String> x : read(bootstrap, topic, 6)) found.merge(x.value(), 1, Integer::sum);
        long lost = acked.stream().filter(v -> !found.containsKey(v)).count();
        long twice = found.values().stream().filter(n -> n > 1).count();
        System.out.println("enough: " + (acked.size() > 100 * seconds) + ", lost: " + lost + ", twice: " + twice);
    }
}
