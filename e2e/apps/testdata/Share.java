import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A member of a share group. The next poll accepts a batch, so it must wait for its writes: "fixed" does. */
public class Share {
    public static void main(String[] args) throws Exception {
        String brokers = System.getenv("SOAK_BOOTSTRAP");
        var consumer = new KafkaShareConsumer<>(Map.<String, Object>of("bootstrap.servers", brokers, "group.id", "billing"),
            new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", brokers), new StringSerializer(), new StringSerializer());
        consumer.subscribe(List.of("orders"));
        while (true) {
            for (var order : consumer.poll(Duration.ofSeconds(1))) {
                var sent = producer.send(new ProducerRecord<>("invoices", order.value()));
                if (List.of(args).contains("fixed")) {
                    sent.get();
                }
            }
        }
    }
}
