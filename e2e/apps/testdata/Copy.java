import java.nio.file.Files;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Kafka Streams with exactly_once_v2. Each start has new state, as a container has. */
public class Copy {
    public static void main(String[] args) throws Exception {
        Properties p = new Properties();
        p.put("bootstrap.servers", System.getenv("SOAK_BOOTSTRAP"));
        p.put("application.id", "billing");
        p.put("processing.guarantee", "exactly_once_v2");
        p.put("state.dir", Files.createTempDirectory(java.nio.file.Path.of(args[0]), "state").toString());
        p.put("group.protocol", args.length > 1 ? args[1] : "classic");
        StreamsBuilder b = new StreamsBuilder();
        b.stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
            .mapValues(v -> v.toUpperCase())
            .to("invoices", Produced.with(Serdes.String(), Serdes.String()));
        KafkaStreams streams = new KafkaStreams(b.build(), p);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
