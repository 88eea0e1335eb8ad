import java.util.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.Stores;

/** Counts the words of the topic "lines" into "counts", exactly once. Arguments: BOOTSTRAP STATE_DIR. */
public class WordCount {
    public static void main(String[] args) throws Exception {
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("lines", Consumed.with(Serdes.String(), Serdes.String()))
            .flatMapValues(line -> List.of(line.split(" ")))
            .groupBy((key, word) -> word, Grouped.with("words", Serdes.String(), Serdes.String()))
            // Without the cache every count is written, so a word that is counted twice cannot hide one that is lost.
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")).withCachingDisabled()
                .withLoggingEnabled(Map.of("segment.ms", "1000", "min.cleanable.dirty.ratio", "0"))) // compacted within the test
            .toStream().mapValues(n -> n.toString())
            .to("counts", Produced.with(Serdes.String(), Serdes.String()));

        Properties p = new Properties();
        p.put("bootstrap.servers", args[0]);
        p.put("state.dir", args[1]);
        p.put("application.id", "wordcount");
        p.put("processing.guarantee", "exactly_once_v2");
        p.put("replication.factor", 3);
        p.put("repartition.purge.interval.ms", 1000);
        p.put("group.instance.id", "only"); // a successor need not wait for the session to expire
        KafkaStreams streams = new KafkaStreams(builder.build(), p);
        streams.setGlobalStateRestoreListener(new StateRestoreListener() {
            public void onRestoreStart(TopicPartition partition, String store, long from, long to) {}

            public void onBatchRestored(TopicPartition partition, String store, long end, long records) {}

            public void onRestoreEnd(TopicPartition partition, String store, long records) {
                if (records > 0) System.out.println("restored");
            }
        });
        streams.start();
        System.in.read(); // it must not outlive the test
        System.exit(0);
    }
}
