import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.serialization.*;

/** Does with Java's own client what each line of its input says. session_test.go lists the commands. */
public class Puppet {
    static final Duration POLL = Duration.ofMillis(100);
    static String bootstrap;
    static Admin admin;
    static final Map<String, Member> members = new HashMap<>();
    static final Map<String, Writer> writers = new HashMap<>();

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err); // Log4j writes there
        bootstrap = args[0];
        admin = Admin.create(with());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            try {
                answers.println(obey(line.split(" ")));
            } catch (Exception e) {
                System.err.println(line + ": " + e);
                answers.println(reason(e));
            }
        }
        System.exit(0);
    }

    static String obey(String[] w) throws Exception {
        switch (w[0]) {
            case "join" -> members.put(w[1], new Member(w));
            case "seen" -> { return list(members.get(w[1]).seen.stream()); }
            case "revoked" -> { return list(members.get(w[1]).revoked.stream()); }
            case "failure" -> { return members.get(w[1]).failure; }
            case "leave" -> members.remove(w[1]).leave();
            case "committed" -> { return committed(w[1]); }
            case "describe-group" -> { return describeGroup(w[1]); }
            case "list-groups" -> { return list(admin.listGroups().all().get().stream().map(GroupListing::groupId)); }
            case "delete-group" -> admin.deleteConsumerGroups(List.of(w[1])).all().get();
            case "init" -> writers.put(w[1], new Writer(w));
            case "begin" -> writers.get(w[1]).producer.beginTransaction();
            case "send" -> writers.get(w[1]).producer.send(new ProducerRecord<>(w[2], Integer.valueOf(w[3]), null, w[4])).get();
            case "copy" -> writers.get(w[1]).copy(w[2], Integer.parseInt(w[3]));
            case "commit" -> writers.get(w[1]).producer.commitTransaction();
            case "abort" -> writers.get(w[1]).abort();
            case "close" -> writers.remove(w[1]).close();
            case "read" -> { return read(w[1], w[2]); }
            case "describe-transaction" -> { return describeTransaction(w[1]); }
            case "list-transactions" -> {
                ListTransactionsOptions only = new ListTransactionsOptions().filterStates(List.of(TransactionState.parse(w[1])));
                return list(admin.listTransactions(only).all().get().stream().map(TransactionListing::transactionalId));
            }
            default -> throw new IllegalArgumentException(w[0]);
        }
        return "ok";
    }

    static String reason(Throwable e) {
        while (e.getCause() != null) e = e.getCause();
        return "error " + e.getClass().getSimpleName();
    }

    static String list(Stream<?> all) {
        return all.map(String::valueOf).collect(Collectors.joining(" "));
    }

    static Properties with(Object... more) {
        Properties p = new Properties();
        p.put("bootstrap.servers", bootstrap);
        for (int i = 0; i < more.length; i += 2) if (more[i + 1] != null) p.put(more[i], more[i + 1]);
        return p;
    }

    static Consumer<String, String> consumer(Object... more) {
        Properties p = with(more);
        p.putAll(Map.of("enable.auto.commit", false, "auto.offset.reset", "earliest", "heartbeat.interval.ms", 500, "fetch.max.wait.ms", 100));
        return new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
    }

    static String committed(String group) throws Exception {
        return list(admin.listConsumerGroupOffsets(group, new ListConsumerGroupOffsetsOptions().requireStable(true)).partitionsToOffsetAndMetadata().get()
            .entrySet().stream().map(e -> e.getKey().partition() + "=" + e.getValue().offset()));
    }

    static String describeGroup(String group) throws Exception {
        ConsumerGroupDescription d = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
        return "state=" + d.groupState() + " assignor=" + d.partitionAssignor() + " " + list(d.members().stream()
            .map(m -> m.groupInstanceId().orElse(m.clientId()) + "=" + m.assignment().topicPartitions().size()));
    }

    static String describeTransaction(String id) throws Exception {
        TransactionDescription d = admin.describeTransactions(List.of(id)).description(id).get();
        return "state=" + d.state() + " epoch=" + d.producerEpoch() + " timeout=" + d.transactionTimeoutMs() + " partitions=" + d.topicPartitions().size();
    }

    static String read(String topic, String isolation) {
        try (Consumer<String, String> c = consumer("isolation.level", isolation)) {
            List<TopicPartition> parts = c.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList();
            c.assign(parts);
            Map<TopicPartition, Long> ends = c.endOffsets(parts);
            List<String> all = new ArrayList<>();
            do { // at least once: the broker must hold back what lies behind the end, too
                c.poll(POLL).forEach(r -> all.add(r.partition() + "@" + r.offset() + "=" + r.value()));
            } while (parts.stream().anyMatch(p -> c.position(p) < ends.get(p)));
            return list(all.stream());
        }
    }

    static class Member implements ConsumerRebalanceListener {
        final Queue<String> seen = new ConcurrentLinkedQueue<>();
        final Queue<Integer> revoked = new ConcurrentLinkedQueue<>();
        final Thread thread;
        volatile String failure = "none";
        volatile boolean leaving;

        Member(String[] w) {
            Class<?> assignor = w[4].equals("range") ? RangeAssignor.class : CooperativeStickyAssignor.class;
            Consumer<String, String> c = consumer("client.id", w[1], "group.id", w[2], "partition.assignment.strategy", assignor.getName(),
                "session.timeout.ms", w[5], "group.instance.id", w.length > 6 ? w[6] : null);
            c.subscribe(List.of(w[3]), this);
            thread = new Thread(() -> {
                try (c) {
                    consume(c);
                } catch (Exception e) {
                    failure = reason(e);
                }
            });
            thread.start();
        }

        void consume(Consumer<String, String> c) {
            for (boolean dirty = false; !leaving; ) {
                for (ConsumerRecord<String, String> r : c.poll(POLL)) dirty = seen.add(r.value());
                try {
                    if (dirty) c.commitSync();
                    dirty = false;
                } catch (FencedInstanceIdException e) {
                    throw e;
                } catch (KafkaException e) {
                    System.err.println("the next round commits again: " + e);
                }
            }
        }

        void leave() throws InterruptedException {
            leaving = true;
            thread.join();
        }

        public void onPartitionsAssigned(Collection<TopicPartition> parts) {}

        public void onPartitionsRevoked(Collection<TopicPartition> parts) {
            parts.forEach(p -> revoked.add(p.partition()));
        }
    }

    /** A transactional producer, and the consumer whose records it copies. */
    static class Writer {
        final Producer<String, String> producer;
        Consumer<String, String> source;

        Writer(String[] w) {
            producer = new KafkaProducer<>(with("transactional.id", w[2], "transaction.timeout.ms", w[3]), new StringSerializer(), new StringSerializer());
            producer.initTransactions();
            if (w.length > 4) {
                source = consumer("group.id", w[4], "group.instance.id", "copier", "isolation.level", "read_committed", "max.poll.records", 1);
                source.subscribe(List.of(w[5]));
            }
        }

        void copy(String topic, int records) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            while (records > 0)
                for (ConsumerRecord<String, String> r : source.poll(POLL)) {
                    producer.send(new ProducerRecord<>(topic, r.partition(), null, r.value()));
                    offsets.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1));
                    records--;
                }
            producer.flush();
            producer.sendOffsetsToTransaction(offsets, source.groupMetadata());
        }

        void abort() {
            producer.abortTransaction();
            if (source != null) source.committed(source.assignment()).forEach((p, o) -> source.seek(p, o == null ? 0 : o.offset()));
        }

        void close() {
            producer.close(Duration.ZERO);
            try {
                if (source != null) source.close();
            } catch (FencedInstanceIdException e) {
                // Its successor is there already.
            }
        }
    }
}
