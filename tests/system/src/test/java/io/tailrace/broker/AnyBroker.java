// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import io.tailrace.support.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The broker for tests of the reactive client: a node in this process; with {@code -Dtailrace.test.broker=kafka} an Apache Kafka that is started for
 * it, which needs the profile {@code kafka-peer}; or with {@code -Dtailrace.test.broker=host:port} whatever answers there. Names of {@link #name}
 * have a suffix, so that a test can run there again.
 */
public final class AnyBroker extends StockClients implements AutoCloseable {

    private static final String CHOSEN = System.getProperty("tailrace.test.broker", "");
    private static final String RUN = CHOSEN.isEmpty() ? "" : "-" + Long.toString(System.currentTimeMillis(), 36);

    private final String address;
    private final AutoCloseable own;

    private AnyBroker(String address, AutoCloseable own) {
        this.address = address;
        this.own = own;
    }

    /** {@code settings} are pairs of key and value, for a broker that is started for the test. */
    public static AnyBroker start(Path dir, String... settings) {
        if (CHOSEN.isEmpty()) {
            BrokerFixture node = BrokerFixture.start(dir, settings);
            return new AnyBroker(node.address(), node);
        }
        return CHOSEN.equals("kafka") ? kafka(dir, settings) : new AnyBroker(CHOSEN, () -> {});
    }

    /** As {@link #start}, but a node is a process of its own, with the flags of {@code bin/tailrace}: for measurements. */
    public static AnyBroker apart(Path dir) throws IOException, InterruptedException {
        if (!CHOSEN.isEmpty()) {
            return start(dir);
        }
        Path flags = Golden.REPOSITORY.resolve("bin/jvm");
        NodeProcess node =
                NodeProcess.start(dir, List.of("@" + flags.resolve("common"), "@" + flags.resolve("broker")));
        return new AnyBroker(node.address(), node);
    }

    /** One starts at a time: together they would exceed the timeouts. */
    private static synchronized AnyBroker kafka(Path dir, String... settings) {
        // Kafka has a floor for these, which a node has not.
        List<String> all = new ArrayList<>(List.of("group.consumer.min.heartbeat.interval.ms", "100"));
        all.addAll(List.of(settings));
        try {
            int port = FreePorts.inARow(2);
            KafkaCluster kafka = KafkaCluster.single(dir.resolve("kafka"), port, port + 1, all.toArray(new String[0]));
            return new AnyBroker("127.0.0.1:" + port, kafka);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public String address() {
        return address;
    }

    /** A name that is still unused there. */
    public static String name(String plain) {
        return plain + RUN;
    }

    @Override
    public void close() {
        try {
            own.close();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
