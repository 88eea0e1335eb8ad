import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Copies a topic with Kafka's Java client. process.go describes its arguments and its output. */
public class Copier {
    static final Duration POLL = Duration.ofMillis(300), CLOSE = Duration.ofSeconds(3);
    static final int POLL_INTERVAL_MILLIS = 8000;
    static final int LATE_MILLIS = 1000; // Kafka's first rebalance takes 3 s by default
    static final String ASSIGNORS = "org.apache.kafka.clients.consumer.";

    static String bootstrap, input, output, prefix, idempotence;
    static long changeMillis;
    static boolean hasKIP848;
    static volatile boolean settled, stopping;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        input = args[1];
        output = args[2];
        prefix = args[3];
        Random seeds = new Random(Long.parseLong(args[4]));
        changeMillis = Long.parseLong(args[5]);
        idempotence = args[6];
        hasKIP848 = Boolean.parseBoolean(args[7]);
        List<Thread> threads = new ArrayList<>();
        for (String group : Arrays.copyOfRange(args, 8, args.length)) {
            String[] parts = group.split(":");
            int members = Integer.parseInt(parts[2]);
            for (int seat = 0; seat < members; seat++) {
                threads.add(new Thread(new Seat(parts[0], parts[1], seat, members, new Random(seeds.nextLong()))));
            }
            if (parts[1].equals("mixed") && hasKIP848) {
                threads.add(new Thread(new Seat(parts[0], parts[1], members, members, new Random(seeds.nextLong()))));
            }
        }
        threads.forEach(Thread::start);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        while (commands.readLine() != null) {
            settled = true;
        }
        stopping = true;
        long deadline = System.currentTimeMillis() + CLOSE.toMillis() + 1000;
        for (Thread thread : threads) {
            thread.join(Math.max(1, deadline - System.currentTimeMillis()));
        }
        Runtime.getRuntime().halt(0); // a member that is still copying must not commit
    }

    /**
     * One member after the other has a seat. A mixed group begins with classic members. It has one
     * more seat, for a single KIP-848 member that joins during their first rebalance.
     */
    static class Seat implements Runnable {
        final String tag, mode;
        final int seat, members;
        final Random random;
        long leavesAt;
        boolean isFirstMember = true;
        Producer<String, String> producer;

        Seat(String tag, String mode, int seat, int members, Random random) {
            this.tag = tag;
            this.mode = mode;
            this.seat = seat;
            this.members = members;
            this.random = random;
        }

        @Override
        public void run() {
            if (isLatecomer()) sleep(LATE_MILLIS);
            while (!stopping && (isFirstMember || !isLatecomer())) {
                leavesAt = System.currentTimeMillis() + (long) (changeMillis * members * (0.5 + random.nextDouble()));
                try {
                    producer = newProducer();
                    switch (mode) {
                        case "share" -> copyInShareGroup();
                        case "transactions" -> copyInTransactions();
                        default -> copyInGroup();
                    }
                } catch (Exception e) {
                    report(e);
                    sleep(500);
                }
                closeProducer();
                isFirstMember = false;
            }
        }

        boolean isLatecomer() {
            return seat == members;
        }

        boolean stays() {
            return !stopping && (settled || System.currentTimeMillis() < leavesAt);
        }

        Map<String, Object> clientSettings() {
            return new HashMap<>(Map.of("bootstrap.servers", bootstrap, "client.id", "java-" + tag + "-" + seat));
        }

        Producer<String, String> newProducer() {
            Map<String, Object> settings = clientSettings();
            settings.put("max.block.ms", 15000);
            settings.put("enable.idempotence", idempotence);
            if (mode.equals("transactions")) {
                settings.put("transactional.id", prefix + tag + "-" + seat);
                settings.put("transaction.timeout.ms", 10000);
            }
            return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        }

        /** It aborts a transaction that is open. */
        void closeProducer() {
            try {
                if (producer != null) producer.close(CLOSE);
            } catch (KafkaException e) {
                report(e);
            }
            producer = null;
        }

        Consumer<String, String> newConsumer() {
            boolean prefersKIP848 = isFirstMember ? isLatecomer() : random.nextBoolean();
            boolean isKIP848 = mode.equals("kip-848") || (mode.equals("mixed") && hasKIP848 && prefersKIP848);
            Map<String, Object> settings = clientSettings();
            settings.put("group.id", prefix + tag);
            settings.put("auto.offset.reset", "earliest");
            settings.put("max.poll.interval.ms", POLL_INTERVAL_MILLIS);
            settings.put("enable.auto.commit", !mode.equals("transactions"));
            settings.put("auto.commit.interval.ms", 1000);
            if (isKIP848) {
                settings.put("group.protocol", "consumer");
                if (random.nextInt(3) == 0) settings.put("group.remote.assignor", "range");
            } else {
                settings.put("session.timeout.ms", 6000);
                settings.put("heartbeat.interval.ms", 1000);
            }
            if (mode.equals("classic") && random.nextBoolean()) { // the default list has this one second
                settings.put("partition.assignment.strategy", ASSIGNORS + "CooperativeStickyAssignor");
            }
            Consumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            if (random.nextInt(3) > 0) {
                consumer.subscribe(List.of(input));
            } else if (isKIP848) {
                consumer.subscribe(new SubscriptionPattern(input));
            } else {
                consumer.subscribe(Pattern.compile(input));
            }
            return consumer;
        }

        /** Each poll may commit what the one before has returned, and so does the close. */
        void copyInGroup() {
            Consumer<String, String> consumer = newConsumer();
            try {
                boolean isSlow = random.nextInt(6) == 0;
                while (stays()) {
                    copyUntilStored(consumer.poll(POLL));
                }
                if (isSlow) { // its heartbeats go on, until it leaves the group by itself
                    long wakesAt = System.currentTimeMillis() + POLL_INTERVAL_MILLIS + 1000;
                    while (!settled && !stopping && System.currentTimeMillis() < wakesAt) sleep(100);
                    copyUntilStored(consumer.poll(POLL));
                }
            } finally {
                consumer.close(CloseOptions.timeout(CLOSE));
            }
        }

        /** The close sends the last acknowledgements. */
        void copyInShareGroup() {
            boolean isExplicit = random.nextBoolean();
            Map<String, Object> settings = clientSettings();
            settings.put("group.id", prefix + tag);
            settings.put("share.acknowledgement.mode", isExplicit ? "explicit" : "implicit");
            ShareConsumer<String, String> consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            try {
                consumer.subscribe(List.of(input));
                while (stays()) {
                    ConsumerRecords<String, String> records = consumer.poll(POLL);
                    copyUntilStored(records);
                    if (!isExplicit) continue;
                    for (ConsumerRecord<String, String> record : records) {
                        consumer.acknowledge(record, random.nextInt(20) == 0 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
                    }
                }
            } finally {
                consumer.close(CLOSE);
            }
        }

        /** After a failed transaction, the same producer aborts and goes on. */
        void copyInTransactions() {
            producer.initTransactions();
            Consumer<String, String> consumer = newConsumer();
            try {
                while (stays()) {
                    ConsumerRecords<String, String> records = consumer.poll(POLL);
                    if (records.isEmpty()) continue;
                    producer.beginTransaction();
                    try {
                        send(records);
                        if (!stays()) return;
                        if (commit(records, consumer.groupMetadata())) continue;
                    } catch (KafkaException e) {
                        report(e);
                    }
                    producer.abortTransaction(); // it throws if the outcome is unknown
                    for (TopicPartition partition : records.partitions()) {
                        consumer.seek(partition, records.records(partition).get(0).offset());
                    }
                }
            } finally {
                consumer.close(CloseOptions.timeout(CLOSE));
            }
        }

        /** It gives some transactions up: with their records still on the way, or after their offsets. */
        boolean commit(ConsumerRecords<String, String> records, ConsumerGroupMetadata member) {
            int fate = random.nextInt(10);
            if (fate == 0) return false;
            producer.sendOffsetsToTransaction(records.nextOffsets(), member);
            if (fate == 1) return false;
            producer.commitTransaction();
            reportCopied(records);
            return true;
        }

        List<Future<RecordMetadata>> send(ConsumerRecords<String, String> records) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (ConsumerRecord<String, String> r : records) {
                sent.add(producer.send(new ProducerRecord<>(output, r.partition(), r.key(), tag + " " + r.value(), r.headers())));
            }
            return sent;
        }

        /** It never gives up, as the consumer would then commit records that have no copy. */
        void copyUntilStored(ConsumerRecords<String, String> records) {
            while (!records.isEmpty()) {
                try {
                    if (producer == null) producer = newProducer();
                    for (Future<RecordMetadata> sent : send(records)) sent.get();
                    reportCopied(records);
                    return;
                } catch (Exception e) {
                    report(e);
                    closeProducer();
                    sleep(500);
                }
            }
        }

        void reportCopied(ConsumerRecords<String, String> records) {
            StringBuilder line = new StringBuilder("soak copied " + tag);
            records.forEach(record -> line.append(' ').append(record.value()));
            System.out.println(line);
        }

        void report(Throwable e) {
            while (e.getCause() != null) e = e.getCause();
            System.out.println("soak error " + tag + " " + e.toString().replace('\n', ' '));
        }

        static void sleep(long millis) {
            try {
                Thread.sleep(millis);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
