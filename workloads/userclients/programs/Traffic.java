import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Runs a user's producers and consumers with Kafka's Java client. program.go describes its arguments and its output. */
public class Traffic {
    static final int KEYS = 1000, RECORDS_IN_TRANSACTION = 10;

    static String topic;
    static long sendEveryNanos;
    static int smallest, largest;
    static byte[] padding;
    static volatile boolean stopping;

    public static void main(String[] args) throws Exception {
        topic = args[1];
        sendEveryNanos = Long.parseLong(args[2]) * 1000;
        smallest = Integer.parseInt(args[3]);
        largest = Integer.parseInt(args[4]);
        padding = new byte[largest];
        Random random = new Random(1);
        for (int i = 0; i < largest; i++) padding[i] = (byte) ('a' + random.nextInt(16)); // it compresses to a half
        for (String client : Arrays.copyOfRange(args, 5, args.length)) {
            String[] parts = client.split(":", 3);
            Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", args[0]));
            for (String pair : parts[2].split(";")) settings.put(pair.split("=")[0], pair.split("=")[1]);
            new Thread(parts[0].equals("producer") ? new Sender(parts[1], settings)::run : () -> consume(parts[1], settings)).start();
        }
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        while (commands.readLine() != null) stopping = true;
        Runtime.getRuntime().halt(0);
    }

    static String words(Throwable e) {
        while (e.getCause() != null) e = e.getCause();
        return e.toString().replace('\n', ' ');
    }

    /** As an application would, it reports an error that reaches it. It returns whether to begin anew. */
    static boolean recoversFrom(String tag, Exception e) {
        boolean isRefusal = words(e).startsWith("org.apache.kafka.common.config.ConfigException");
        System.out.println((isRefusal ? "soak refused " : "soak error ") + tag + " " + words(e));
        LockSupport.parkNanos(500_000_000);
        return !isRefusal;
    }

    static class Sender {
        final String tag;
        final Map<String, Object> settings;
        final Random random = new Random(2);
        int number;
        long due;

        Sender(String tag, Map<String, Object> settings) {
            this.tag = tag;
            this.settings = settings;
        }

        void run() {
            boolean transacts = settings.containsKey("transactional.id");
            while (!stopping) {
                try (Producer<String, byte[]> producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer())) {
                    if (transacts) producer.initTransactions();
                    while (!stopping) {
                        if (transacts) transact(producer); else send(producer);
                    }
                } catch (Exception e) {
                    if (!recoversFrom(tag, e)) return;
                }
            }
            System.out.println("soak done " + tag);
        }

        ProducerRecord<String, byte[]> awaitNext() {
            LockSupport.parkNanos(due - System.nanoTime());
            due = System.nanoTime() + sendEveryNanos;
            byte[] value = Arrays.copyOf(padding, (int) (smallest * Math.pow((double) largest / smallest, random.nextDouble())));
            byte[] name = (tag + " " + ++number + " ").getBytes(StandardCharsets.US_ASCII);
            System.arraycopy(name, 0, value, 0, name.length);
            return new ProducerRecord<>(topic, "key-" + random.nextInt(KEYS), value);
        }

        void report(int record, long began, Exception e) {
            String outcome = " " + tag + " " + record + " " + (System.nanoTime() - began) / 1000;
            System.out.println(e == null ? "soak acked" + outcome : "soak failed" + outcome + " " + words(e));
        }

        void send(Producer<String, byte[]> producer) {
            ProducerRecord<String, byte[]> record = awaitNext();
            int own = number;
            long began = System.nanoTime();
            producer.send(record, (stored, e) -> report(own, began, e));
        }

        /** Its records count as acknowledged once it is committed. The pauses between them are no wait. */
        void transact(Producer<String, byte[]> producer) {
            Map<Integer, Long> began = new TreeMap<>();
            try {
                producer.beginTransaction();
                while (began.size() < RECORDS_IN_TRANSACTION) {
                    long pauseBegan = System.nanoTime();
                    ProducerRecord<String, byte[]> record = awaitNext();
                    long pause = System.nanoTime() - pauseBegan;
                    began.replaceAll((earlier, at) -> at + pause);
                    began.put(number, System.nanoTime());
                    producer.send(record);
                }
                producer.commitTransaction();
                began.forEach((record, at) -> report(record, at, null));
            } catch (RuntimeException e) {
                began.forEach((record, at) -> report(record, at, e));
                producer.abortTransaction(); // it throws if the producer cannot go on
            }
        }
    }

    static void consume(String tag, Map<String, Object> settings) {
        boolean commitsItself = "false".equals(settings.get("enable.auto.commit"));
        while (true) {
            try (Consumer<String, byte[]> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (true) {
                    ConsumerRecords<String, byte[]> records = consumer.poll(Duration.ofMillis(300));
                    for (ConsumerRecord<String, byte[]> record : records) {
                        String[] name = new String(record.value(), 0, 48, StandardCharsets.US_ASCII).split(" ");
                        System.out.println("soak got " + tag + " " + name[0] + " " + name[1]);
                    }
                    if (commitsItself && !records.isEmpty()) consumer.commitSync();
                }
            } catch (Exception e) {
                if (!recoversFrom(tag, e)) return;
            }
        }
    }
}
