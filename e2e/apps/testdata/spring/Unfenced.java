import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes in transactions, with Apache's client alone, and an id for each process. Unless fixed, it
 * names only the group with its offsets. So nothing fences a process that has lost its partitions.
 *
 * <p>Modelled on https://github.com/spring-projects/spring-kafka/issues/800 and
 * https://github.com/aio-libs/aiokafka/issues/844.
 */
public class Unfenced {
    @SuppressWarnings("removal")
    public static void main(String[] args) throws InterruptedException {
        var brokers = System.getenv("SOAK_BOOTSTRAP");
        var fixed = List.of(args).contains("fixed");
        var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", brokers, "transactional.id", "billing-" + UUID.randomUUID(), "transaction.timeout.ms", 20_000),
                new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", brokers, "group.id", "billing", "enable.auto.commit", false,
                        "auto.offset.reset", "earliest", "isolation.level", "read_committed"),
                new StringDeserializer(), new StringDeserializer());
        producer.initTransactions();
        consumer.subscribe(List.of("orders"));
        while (true) { // an exception ends the process, as the clients' threads are daemons
            var orders = consumer.poll(Duration.ofSeconds(1));
            if (orders.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            for (var order : orders) {
                Thread.sleep(20); // stands for looking up the price
                producer.send(new ProducerRecord<>("invoices", order.value()));
            }
            producer.sendOffsetsToTransaction(orders.nextOffsets(), fixed ? consumer.groupMetadata() : new ConsumerGroupMetadata("billing"));
            producer.commitTransaction();
        }
    }
}
