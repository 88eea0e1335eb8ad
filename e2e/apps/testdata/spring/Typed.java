import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.serializer.JacksonJsonDeserializer;
import org.springframework.kafka.support.serializer.JacksonJsonSerializer;
import org.springframework.util.backoff.FixedBackOff;

/** A correct listener. Its deserializer needs the header __TypeId__, with the value "order". */
@EnableKafka
public class Typed {
    public record Order(String id, long cents) {}

    public record Invoice(String order, long cents) {}

    static final String brokers = System.getenv("SOAK_BOOTSTRAP");

    final KafkaTemplate<String, Invoice> template = new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(
            Map.of("bootstrap.servers", brokers), new StringSerializer(), new JacksonJsonSerializer<Invoice>()));

    public static void main(String[] args) {
        new AnnotationConfigApplicationContext(Typed.class).registerShutdownHook();
    }

    @Bean
    static ConcurrentKafkaListenerContainerFactory<String, Order> kafkaListenerContainerFactory() {
        var factory = new ConcurrentKafkaListenerContainerFactory<String, Order>();
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<String, Order>(Map.of(
                "bootstrap.servers", brokers, "auto.offset.reset", "earliest",
                "key.deserializer", StringDeserializer.class, "value.deserializer", JacksonJsonDeserializer.class,
                JacksonJsonDeserializer.TYPE_MAPPINGS, "order:" + Order.class.getName())));
        factory.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)));
        return factory;
    }

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(Order order) {
        template.send("invoices", new Invoice(order.id(), order.cents())).join();
    }
}
