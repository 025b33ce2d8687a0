// SPDX-License-Identifier: Apache-2.0

import java.util.Properties;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Kafka Streams for MirrorCutoverIT: counts the records of each key in a store, and writes each count to TOPIC-counts. Commands: start ADDRESS TOPIC
 * GUARANTEE, seen, and stop, which returns the longest pause in ms.
 */
public final class Counting {
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final KafkaStreams streams;
    private volatile long lastNs;
    private volatile long longestNs;

    private Counting(String state, String address, String topic, String guarantee) {
        Properties config = new Properties();
        config.put("bootstrap.servers", address);
        config.put("application.id", topic + "-streams");
        config.put("state.dir", state);
        config.put("processing.guarantee", guarantee);
        config.put("default.key.serde", Serdes.StringSerde.class.getName());
        config.put("default.value.serde", Serdes.StringSerde.class.getName());
        config.put("statestore.cache.max.bytes", 0);
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(topic)
                .peek((key, value) -> saw(value))
                .groupByKey()
                .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
                .toStream()
                .mapValues(count -> Long.toString(count))
                .to(topic + "-counts");
        streams = new KafkaStreams(builder.build(), config);
        streams.start();
    }

    private void saw(String value) {
        if (seen.add(value)) {
            long nowNs = System.nanoTime();
            // The first records come while the application starts.
            longestNs = seen.size() < 500 ? 0 : Math.max(longestNs, nowNs - lastNs);
            lastNs = nowNs;
        }
    }

    public static void main(String[] args) {
        Counting running = null;
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
            String[] words = input.nextLine().split(" ");
            switch (words[0]) {
                case "start" -> running = new Counting(args[0], words[1], words[2], words[3]);
                case "stop" -> running.streams.close();
                default -> {}
            }
            System.out.println(words[0].equals("stop") ? running.longestNs / 1_000_000 : running.seen.size());
        }
    }
}
