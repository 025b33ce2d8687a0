// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaAlteration.Op;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuotasIT {

    private static final int RECORDS = 20;
    private static final int RECORD_BYTES = 10_000;

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        broker = BrokerFixture.start(
                dir,
                "listeners",
                "PLAINTEXT://127.0.0.1:0,OTHER://127.0.0.1:0",
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT");
        admin = broker.admin();
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    private static ClientQuotaEntity client(String id) {
        Map<String, String> entity = new HashMap<>();
        entity.put(ClientQuotaEntity.CLIENT_ID, id);
        return new ClientQuotaEntity(entity);
    }

    private static void alter(ClientQuotaEntity entity, Op... ops) throws Exception {
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, Arrays.asList(ops))))
                .all()
                .get(30, TimeUnit.SECONDS);
    }

    private static Map<ClientQuotaEntity, Map<String, Double>> quotas() throws Exception {
        return admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get(30, TimeUnit.SECONDS);
    }

    /** @return the longest throttle time that the client got, in ms */
    private static double waited(Map<?, ? extends Metric> metrics, String name) {
        return metrics.values().stream()
                .filter(it -> it.metricName().name().equals(name))
                .mapToDouble(it -> ((Number) it.metricValue()).doubleValue())
                .max()
                .orElseThrow();
    }

    /** Writes to the topic until the client is throttled, and returns the throttle time; 0 if it never was. */
    private static double produce(String clientId, String topic, int records, int recordBytes) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("client.id", clientId, "linger.ms", "0")) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, new byte[recordBytes]))
                        .get(60, TimeUnit.SECONDS);
                double throttleMs = waited(producer.metrics(), "produce-throttle-time-max");
                if (throttleMs > 0) {
                    return throttleMs;
                }
            }
            return 0;
        }
    }

    /** Reads the partition's first records in one fetch, and returns the throttle time. */
    private static double consume(String clientId, TopicPartition partition) {
        try (KafkaConsumer<byte[], byte[]> consumer = broker.consumer(partition, "client.id", clientId)) {
            BrokerFixture.poll(consumer, RECORDS);
            return waited(consumer.metrics(), "fetch-throttle-time-max");
        }
    }

    /** Each throttled request alone exceeds the quota of a second, so the machine's speed does not matter. */
    @Test
    void aClientThatTakesTooMuchWaits() throws Exception {
        TopicPartition partition = broker.topic("slow", 1);
        alter(client("slow"), new Op("producer_byte_rate", 100_000.0), new Op("consumer_byte_rate", 100_000.0));
        assertThat(quotas())
                .containsEntry(
                        client("slow"), Map.of("producer_byte_rate", 100_000.0, "consumer_byte_rate", 100_000.0));

        assertThat(produce("other", "slow", RECORDS, RECORD_BYTES)).isZero();
        assertThat(consume("other", partition)).isZero();
        assertThat(consume("slow", partition)).isPositive();
        assertThat(produce("slow", "slow", 1, RECORDS * RECORD_BYTES)).isPositive();

        alter(client("slow"), new Op("producer_byte_rate", null), new Op("consumer_byte_rate", null));
        assertThat(quotas()).doesNotContainKey(client("slow"));
        assertThat(produce("slow", "slow", 1, RECORDS * RECORD_BYTES)).isZero();
    }

    @Test
    void aProducerWithoutAcknowledgementsIsThrottledToo() throws Exception {
        TopicPartition partition = broker.topic("silent", 1);
        alter(client("silent"), new Op("producer_byte_rate", 1_000.0));
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("client.id", "silent", "acks", "0");
                KafkaConsumer<byte[], byte[]> consumer = broker.consumer(partition)) {
            producer.send(new ProducerRecord<>("silent", new byte[500_000])); // the quota of eight minutes
            BrokerFixture.poll(consumer, 1);
        }
        // Within the quota, but for the earlier traffic.
        assertThat(produce("silent", "silent", 1, 1)).isPositive();
    }

    /** As the example in Kafka's manual sets them. */
    @Test
    void threeQuotasAreSetAtOnce() throws Exception {
        alter(
                client("three"),
                new Op("producer_byte_rate", 1_024.0),
                new Op("consumer_byte_rate", 2_048.0),
                new Op("request_percentage", 200.0));
        assertThat(quotas())
                .containsEntry(
                        client("three"),
                        Map.of(
                                "producer_byte_rate",
                                1_024.0,
                                "consumer_byte_rate",
                                2_048.0,
                                "request_percentage",
                                200.0));
    }

    @Test
    void aClientThatKeepsTheNodeBusyWaits() throws Exception {
        broker.topic("busy", 1);
        alter(client("busy"), new Op("request_percentage", 0.001));
        assertThat(produce("busy", "busy", RECORDS, RECORD_BYTES)).isPositive();
        alter(client("busy"), new Op("request_percentage", null));
        assertThat(produce("busy", "busy", 1, RECORD_BYTES)).isZero();
        assertThat(metrics()).contains("tailrace_listener_throttle_seconds_count{quota=\"request_percentage\"}");
    }

    @Test
    void aClientThatCreatesTooManyPartitionsIsThrottledAndThenSucceeds() throws Exception {
        alter(client("maker"), new Op("controller_mutation_rate", 1.0));
        asMaker(it -> create(it, "many", 100, false)); // some may come at once, and the rest is owed
        asMaker(it -> assertThatThrownBy(() -> create(it, "more", 1, false))
                .hasCauseInstanceOf(ThrottlingQuotaExceededException.class)
                .satisfies(
                        refused -> assertThat(((ThrottlingQuotaExceededException) refused.getCause()).throttleTimeMs())
                                .isPositive()));
        asMaker(it -> assertThatThrownBy(() -> it.createPartitions(
                                Map.of("many", NewPartitions.increaseTo(101)),
                                new CreatePartitionsOptions().retryOnQuotaViolation(false))
                        .all()
                        .get(30, TimeUnit.SECONDS))
                .hasCauseInstanceOf(ThrottlingQuotaExceededException.class));
        asMaker(it -> assertThatThrownBy(
                        () -> it.deleteTopics(List.of("many"), new DeleteTopicsOptions().retryOnQuotaViolation(false))
                                .all()
                                .get(30, TimeUnit.SECONDS))
                .hasCauseInstanceOf(ThrottlingQuotaExceededException.class));
        alter(client("maker"), new Op("controller_mutation_rate", 1_000.0));
        asMaker(it -> create(it, "more", 1, true));
        create(admin, "others-are-free", 1, false);
    }

    /** Each time on a connection of its own: one that has to wait is not read. */
    private static void asMaker(ThrowingConsumer<Admin> work) {
        try (Admin maker = Admin.create(Map.of("bootstrap.servers", broker.address(), "client.id", "maker"))) {
            work.accept(maker);
        }
    }

    private static void create(Admin client, String topic, int partitions, boolean retries) throws Exception {
        client.createTopics(
                        List.of(new NewTopic(topic, partitions, (short) 1)),
                        new CreateTopicsOptions().retryOnQuotaViolation(retries))
                .all()
                .get(30, TimeUnit.SECONDS);
    }

    /** The first is read at once, a few wait for their turn, and the rest is closed. */
    @Test
    void anAddressOpensConnectionsNoFasterThanItMay() throws Exception {
        ClientQuotaEntity address = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "127.0.0.9"));
        alter(address, new Op("connection_creation_rate", 1.0));
        assertThat(quotas()).containsEntry(address, Map.of("connection_creation_rate", 1.0));
        await().until(() ->
                closedOf(20, "127.0.0.9", "PLAINTEXT") >= 10); // names of hosts may have to be looked up first
        assertAllServed(20, "127.0.0.8");
        alter(address, new Op("connection_creation_rate", null));
        assertThat(quotas()).doesNotContainKey(address);
    }

    @Test
    void limitsOfConnectionsChangeWhileTheNodeRuns() throws Exception {
        set("listener.name.other.max.connection.creation.rate", "1");
        await().until(() -> closedOf(20, "127.0.0.1", "OTHER") >= 10);
        set("max.connections.per.ip.overrides", "127.0.0.7:2");
        await().until(() -> closedOf(10, "127.0.0.7", "PLAINTEXT") == 8);
        assertAllServed(10, "127.0.0.6");
    }

    private static void set(String key, String value) throws Exception {
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "1");
        admin.incrementalAlterConfigs(
                        Map.of(node, List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
                .all()
                .get(30, TimeUnit.SECONDS);
        assertThat(admin.describeConfigs(List.of(node))
                        .all()
                        .get(30, TimeUnit.SECONDS)
                        .get(node)
                        .get(key)
                        .value())
                .isEqualTo(value);
    }

    /** How many of the connections that are opened at once from an address of this machine are closed without an answer. */
    private static int closedOf(int count, String from, String listener) throws Exception {
        int port = Integer.parseInt(broker.address(listener).split(":")[1]);
        List<Socket> sockets = new ArrayList<>();
        int closed = 0;
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new Socket("127.0.0.1", port, InetAddress.getByName(from), 0));
            }
            for (Socket socket : sockets) {
                closed += isClosed(socket) ? 1 : 0;
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        return closed;
    }

    /** Opens the connections at once from an address of this machine, and expects a response on each. */
    private static void assertAllServed(int count, String from) throws IOException {
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new Socket("127.0.0.1", broker.port(), InetAddress.getByName(from), 0));
            }
            for (Socket socket : sockets) {
                socket.setSoTimeout(60_000);
                socket.getOutputStream()
                        .write(RawClient.frame(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData()));
                assertThat(socket.getInputStream().read()).isNotNegative();
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static boolean isClosed(Socket socket) throws IOException {
        socket.setSoTimeout(100);
        try {
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (SocketException reset) {
            return true;
        }
    }

    private static String metrics() throws Exception {
        return Http.get("http://127.0.0.1:" + broker.httpPort() + "/metrics").body();
    }

    @Test
    void quotasThatThereAreNotAreRefused() {
        ClientQuotaEntity address = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "127.0.0.1"));
        ClientQuotaEntity nowhere = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "999.1.1.1"));
        assertRefused(client(null), "connection_creation_rate", 1.0, "connection_creation_rate");
        assertRefused(address, "producer_byte_rate", 1.0, "producer_byte_rate");
        assertRefused(address, "connection_creation_rate", 1.5, "whole number");
        assertRefused(nowhere, "connection_creation_rate", 1.0, "999.1.1.1");
        assertRefused(client(null), "producer_byte_rate", 0.5, "whole number");
        assertRefused(client(null), "request_percentage", 0.0, "greater than 0");
    }

    private static void assertRefused(ClientQuotaEntity entity, String quota, double value, String why) {
        assertThatThrownBy(() -> alter(entity, new Op(quota, value)))
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(why);
    }
}
