// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static io.tailrace.support.Eventually.TIMEOUT;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** A node in this process on a free port, and stock Kafka clients for it. */
public final class BrokerFixture extends StockClients implements AutoCloseable {

    private final Map<String, String> config;
    private Broker broker;

    private BrokerFixture(Map<String, String> config) {
        this.config = config;
        this.broker = await(Broker.start(BrokerConfig.of(config)));
    }

    /** Starts a node on {@code dir}; {@code settings} are pairs of key and value. */
    public static BrokerFixture start(Path dir, String... settings) {
        Map<String, String> config = new HashMap<>();
        config.put("log.dirs", dir.toString());
        config.put("listeners", "PLAINTEXT://127.0.0.1:0");
        config.put("log.dir.min.free.bytes", "0");
        config.put("shards", "2"); // so that requests for many partitions cross them
        config.put("http.port", "0");
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        return new BrokerFixture(config);
    }

    /** Like {@link #start}, but on ports that stay the same after a {@link #restart}. */
    public static BrokerFixture startToRestart(Path dir, String... settings) throws IOException {
        List<String> all = new ArrayList<>(
                List.of("listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.one(), "http.port", "" + FreePorts.one()));
        all.addAll(List.of(settings));
        return start(dir, all.toArray(String[]::new));
    }

    /** Stops the node, and starts it again on the same data. */
    public void restart() {
        await(broker.stop());
        broker = await(Broker.start(BrokerConfig.of(config)));
    }

    public static <T> T await(io.vertx.core.Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new AssertionError(
                    "no result within " + TIMEOUT.toSeconds() + " s; the threads are:\n" + threadDump(), e);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static String threadDump() {
        StringBuilder dump = new StringBuilder();
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            dump.append(thread.toString().lines().findFirst().orElseThrow()).append('\n');
            for (StackTraceElement frame : thread.getStackTrace()) {
                dump.append("    ").append(frame).append('\n');
            }
        }
        return dump.toString();
    }

    public int port() {
        return broker.ports().get("PLAINTEXT");
    }

    /** Returns the gateway's port. */
    public int httpPort() {
        return broker.ports().get(Broker.HTTP);
    }

    /** Returns the URL of the node's HTTP port. */
    public String web() {
        return "http://localhost:" + httpPort() + "/";
    }

    @Override
    public String address() {
        return "127.0.0.1:" + port();
    }

    /** Returns the address of the named listener. */
    public String address(String listener) {
        return "127.0.0.1:" + broker.ports().get(listener);
    }

    /** Polls until {@code count} records have arrived. */
    public static List<ConsumerRecord<byte[], byte[]>> poll(KafkaConsumer<byte[], byte[]> consumer, int count) {
        return pollUntil(consumer, records -> records.size() >= count);
    }

    public static List<ConsumerRecord<byte[], byte[]>> pollUntil(
            KafkaConsumer<byte[], byte[]> consumer, Predicate<Collection<ConsumerRecord<byte[], byte[]>>> enough) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!enough.test(records)) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("only " + records.size() + " records came");
            }
            consumer.poll(Duration.ofMillis(500)).forEach(records::add);
        }
        return records;
    }

    @Override
    public void close() {
        await(broker.stop());
    }
}
