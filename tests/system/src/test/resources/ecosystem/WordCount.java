// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;

/**
 * The word count of Kafka Streams, for StreamsIT: java -cp JARS WordCount.java HOST:PORT APPLICATION INPUT OUTPUT STATE-DIR GUARANTEE PROTOCOL
 *
 * <p>Writes how often each word came ("word"), how often in each minute ("word@start"), and the count times the weight that the topic "weights" has for
 * the word ("word*"): a store, a window and a join.
 */
public final class WordCount {

    private WordCount() {}

    public static void main(String[] args) {
        Properties config = new Properties();
        config.put("bootstrap.servers", args[0]);
        config.put("application.id", args[1]);
        config.put("state.dir", args[4]);
        config.put("processing.guarantee", args[5]);
        config.put("group.protocol", args[6]);
        config.put("default.key.serde", Serdes.String().getClass().getName());
        config.put("default.value.serde", Serdes.String().getClass().getName());
        config.put("num.stream.threads", 1);
        config.put("replication.factor", 1);
        config.put("commit.interval.ms", 200);
        config.put("statestore.cache.max.bytes", 0);
        config.put("consumer.auto.offset.reset", "earliest");
        if (args[6].equals("classic")) {
            config.put("consumer.session.timeout.ms", 6000);
            config.put("consumer.heartbeat.interval.ms", 500);
            config.put("internal.leave.group.on.close", true);
        }
        StreamsBuilder builder = new StreamsBuilder();
        KGroupedStream<String, String> words = builder.<String, String>stream(args[2])
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word);
        KTable<String, Long> counts = words.count();
        Produced<String, Long> output = Produced.with(Serdes.String(), Serdes.Long());
        counts.toStream().to(args[3], output);
        words.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofDays(1)))
                .count()
                .toStream()
                .map((word, count) ->
                        KeyValue.pair(word.key() + "@" + word.window().start(), count))
                .to(args[3], output);
        counts.join(
                        builder.table("weights", Consumed.with(Serdes.String(), Serdes.Long())),
                        (count, weight) -> count * weight)
                .toStream()
                .map((word, sum) -> KeyValue.pair(word + "*", sum))
                .to(args[3], output);
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
