import java.io.*;
import java.net.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** Does with Java's client what applications do, and prints what they see. See clients_test.go. */
public class Tours {
    public static void main(String[] args) throws IOException {
        ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        System.out.println(listener.getLocalPort());
        while (true) {
            Socket socket = listener.accept();
            new Thread(() -> serve(socket)).start();
        }
    }

    static void serve(Socket socket) {
        Deque<AutoCloseable> clients = new ArrayDeque<>();
        try (socket) {
            String[] order = new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine().split(" ");
            Tours tours = new Tours(order[1], order[2], Integer.parseInt(order[3]), new PrintStream(socket.getOutputStream(), true), clients);
            tours.see("the tour", () -> Tours.class.getDeclaredMethod(order[0]).invoke(tours));
        } catch (IOException e) {
            e.printStackTrace();
        }
        for (AutoCloseable client : clients) {
            try {
                client.close();
            } catch (Exception e) {
                // The tour is over.
            }
        }
    }

    final String bootstrap, name;
    final int waitMillis;
    final PrintStream out;
    final Deque<AutoCloseable> clients;
    final TopicPartition first, second;

    Tours(String bootstrap, String name, int waitMillis, PrintStream out, Deque<AutoCloseable> clients) {
        this.bootstrap = bootstrap;
        this.name = name;
        this.waitMillis = waitMillis;
        this.out = out;
        this.clients = clients;
        first = new TopicPartition(name, 0);
        second = new TopicPartition(name, 1);
    }

    void see(String what, Callable<Object> call) {
        Object result;
        try {
            result = call.call();
        } catch (Throwable e) {
            while (e.getCause() != null) e = e.getCause();
            result = "error " + e.getClass().getSimpleName();
        }
        out.println(what + ": " + (result == null ? "done" : result));
    }

    Map<String, Object> settings(Object... more) {
        Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "enable.metrics.push", false,
            "retry.backoff.ms", 20, "retry.backoff.max.ms", 50, "default.api.timeout.ms", waitMillis, "request.timeout.ms", waitMillis));
        for (int i = 0; i < more.length; i += 2) all.put((String) more[i], more[i + 1]);
        return all;
    }

    Producer<String, String> producer(Object... more) {
        Map<String, Object> all = settings(more);
        all.putAll(Map.of("max.block.ms", waitMillis, "delivery.timeout.ms", waitMillis, "linger.ms", 0));
        Producer<String, String> p = new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
        clients.push(() -> p.close(Duration.ZERO));
        return p;
    }

    Consumer<String, String> consumer(Object... more) {
        Map<String, Object> all = settings(more);
        all.putAll(Map.of("group.id", name, "enable.auto.commit", false, "auto.offset.reset", "earliest",
            "heartbeat.interval.ms", 100, "fetch.max.wait.ms", 100, "isolation.level", "read_committed"));
        Consumer<String, String> c = new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
        clients.push(c);
        return c;
    }

    Admin newAdmin() {
        Admin a = Admin.create(settings());
        clients.push(() -> a.close(Duration.ZERO));
        return a;
    }

    void write(Producer<String, String> p, TopicPartition to, String... values) {
        for (String value : values) {
            see("write " + value, () -> p.send(new ProducerRecord<>(to.topic(), to.partition(), "key", value)).get().offset());
        }
    }

    void until(BooleanSupplier done) {
        long end = System.currentTimeMillis() + waitMillis;
        while (!done.getAsBoolean() && System.currentTimeMillis() < end) continue;
    }

    /** Reads until it has seen the last records. */
    List<String> read(Consumer<String, String> c, String... last) {
        List<String> values = new ArrayList<>();
        until(() -> {
            c.poll(Duration.ofMillis(100)).forEach(r -> values.add(r.value()));
            return values.containsAll(List.of(last));
        });
        Collections.sort(values);
        return values;
    }

    Object commit(Consumer<String, String> c) {
        c.commitSync();
        return null;
    }

    void records() {
        Producer<String, String> p = producer();
        write(p, first, "a", "b");
        see("write without a key", () -> p.send(new ProducerRecord<>(name + "-compacted", 0, null, "x")).get().offset());
        Consumer<String, String> c = consumer();
        c.assign(List.of(first));
        see("read", () -> read(c, "b"));
        see("lag", () -> {
            until(() -> c.poll(Duration.ofMillis(20)).isEmpty() && c.currentLag(first).isPresent());
            return c.currentLag(first);
        });
        see("commit", () -> commit(c));
        write(p, first, "c");
        Consumer<String, String> successor = consumer();
        successor.assign(List.of(first));
        see("resume", () -> read(successor, "c"));
        successor.seekToEnd(List.of(first));
        see("end", () -> successor.position(first));
        see("commit the end", () -> commit(successor));
        write(p, first, "d");
        Consumer<String, String> third = consumer();
        third.assign(List.of(first));
        see("resume at the end", () -> read(third, "d"));
    }

    void group() {
        Producer<String, String> p = producer();
        write(p, first, "a");
        Consumer<String, String> c = consumer("group.instance.id", "static");
        c.subscribe(List.of(name));
        see("read", () -> read(c, "a"));
        see("commit", () -> {
            c.commitSync(Map.of(first, new OffsetAndMetadata(1)));
            return null;
        });
        Admin admin = newAdmin();
        see("members", () -> admin.describeConsumerGroups(List.of(name)).all().get().get(name).members().size());
        see("listed", () -> admin.listGroups().all().get().stream().anyMatch(g -> g.groupId().equals(name)));
        see("offsets", () -> admin.listConsumerGroupOffsets(name).all().get().get(name).values().stream().filter(Objects::nonNull).count());
        c.close();
        write(p, first, "b");
        write(p, second, "c");
        Consumer<String, String> successor = consumer("group.instance.id", "static");
        successor.subscribe(List.of(name));
        see("resume", () -> read(successor, "b", "c"));
    }

    void pair() {
        List<Consumer<String, String>> both = List.of(consumer(), consumer());
        both.forEach(c -> c.subscribe(List.of(name)));
        until(() -> {
            both.forEach(c -> c.poll(Duration.ofMillis(50)));
            return both.stream().allMatch(c -> c.assignment().size() == 1);
        });
        see("partitions", () -> both.stream().map(c -> c.assignment().size()).toList());
        both.get(0).close();
        until(() -> both.get(1).poll(Duration.ofMillis(50)).isEmpty() && both.get(1).assignment().size() == 2);
        see("partitions after a leave", () -> both.get(1).assignment().size());
    }

    void transaction() {
        Producer<String, String> p = producer("transactional.id", name);
        Consumer<String, String> c = consumer();
        Admin admin = newAdmin();
        p.initTransactions();
        p.beginTransaction();
        write(p, first, "a");
        p.sendOffsetsToTransaction(Map.of(second, new OffsetAndMetadata(0)), c.groupMetadata());
        see("state", () -> admin.describeTransactions(List.of(name)).all().get().get(name).state());
        see("listed", () -> admin.listTransactions().all().get().stream().anyMatch(x -> x.transactionalId().equals(name)));
        see("producers", () -> admin.describeProducers(List.of(first)).all().get().get(first).activeProducers().size());
        p.commitTransaction();
        c.assign(List.of(first));
        see("read", () -> read(c, "a"));
        see("committed", () -> c.committed(Set.of(second)).get(second).offset());
    }

    void admin() {
        Admin a = newAdmin();
        String topic = name + "-new";
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name + "-compacted");
        see("brokers", () -> a.describeCluster().nodes().get().size());
        see("create", () -> a.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get());
        see("too many replicas", () -> a.createTopics(List.of(new NewTopic(name + "-large", 1, (short) 9))).all()
            .toCompletionStage().handle((done, e) -> e == null ? "created" : "refused").toCompletableFuture().get());
        AlterConfigOp retention = new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
        see("alter", () -> a.incrementalAlterConfigs(Map.of(resource, List.of(retention))).all().get());
        see("grow", () -> a.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all().get());
        see("partitions", () -> a.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions().size());
        see("a missing topic", () -> a.describeTopics(List.of(name + "-missing")).allTopicNames().get().size());
        see("config", () -> a.describeConfigs(List.of(resource)).all().get().get(resource).get("cleanup.policy").value());
        see("delete a missing group", () -> a.deleteConsumerGroups(List.of(name)).all().get());
        see("delete records", () -> a.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(0))).all().get());
        see("elect", () -> a.electLeaders(ElectionType.PREFERRED, Set.of(first)).partitions().get() != null);
        see("delete", () -> a.deleteTopics(List.of(topic)).all().get());
    }
}
