import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;
import tools.jackson.databind.json.JsonMapper;

/** Inserts each order. Unless fixed, the default error handler skips one that fails ten times. */
@EnableKafka
public class Sink {
    static final HikariDataSource database = new HikariDataSource();
    static boolean fixed;

    public static void main(String[] args) {
        fixed = List.of(args).contains("fixed");
        database.setJdbcUrl("jdbc:" + args[args.length - 1]);
        database.setMaximumPoolSize(2);
        // With the default of 30 s, only an outage of five minutes would use up the ten attempts.
        database.setConnectionTimeout(500);
        new AnnotationConfigApplicationContext(Sink.class).registerShutdownHook();
    }

    @Bean
    static ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
        var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
                Map.of("bootstrap.servers", System.getenv("SOAK_BOOTSTRAP"), "auto.offset.reset", "earliest"),
                new StringDeserializer(), new StringDeserializer()));
        if (fixed) {
            factory.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)));
        }
        return factory;
    }

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(String order) throws SQLException {
        try (var db = database.getConnection(); var insert = db.prepareStatement("insert into bills values (?) on conflict do nothing")) {
            insert.setString(1, JsonMapper.shared().readTree(order).get("id").asString());
            insert.executeUpdate();
        }
    }
}
