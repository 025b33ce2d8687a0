// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.broker.share.ShareClients;
import io.tailrace.support.Eventually;
import io.tailrace.support.KafkaCluster;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the bytes between three racks, without the nodes' own metric. Kafka's clients count
 * their bytes for each node, and Linux counts those between nodes ({@code ss}).
 */
@Timeout(900)
@Tag("cluster")
@EnabledIf(TestOptions.IS_FULL)
final class ZoneTrafficIT {

    private static final String LAYOUT = "abc".repeat(Integer.getInteger("tailrace.zones.nodes.per.rack", 1));

    /** A failover would add its own bytes, so a slow node must not cause one. */
    private static final String[] NO_FAILOVER = {
        "broker.session.timeout.ms", "120000", "replica.lag.time.max.ms", "120000"
    };

    private static final List<String> RACKS = List.of("a", "b", "c");
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 12;
    private static final String VALUE = "x".repeat(1_000);
    private static final int RECORDS = 30_000;
    private static final Duration POLL = Duration.ofMillis(5);

    @TempDir
    Path dir;

    private record Client(
            String role,
            String rack,
            Supplier<Map<MetricName, ? extends Metric>> metrics,
            IntSupplier poll,
            Runnable close) {}

    private final List<Client> clients = new ArrayList<>();
    private final Map<String, AtomicLong> received = new HashMap<>();

    @AfterEach
    void closeClients() {
        clients.forEach(client -> client.close.run());
        clients.clear();
    }

    @Test
    void onlyReplicationCrossesRacks() throws Exception {
        assertThat(bytesPerWrittenByte(true)).isLessThanOrEqualTo(2.1);
    }

    @Test
    void withoutRacksInClientsAndFollowerReadsMuchMoreCrosses() throws Exception {
        assertThat(bytesPerWrittenByte(false)).isGreaterThan(6);
    }

    @Test
    void groupsReadInTheirRackWithoutFollowerReads() throws Exception {
        try (ZonedCluster cluster = new ZonedCluster(dir, LAYOUT, false, NO_FAILOVER)) {
            cluster.awaitNodes();
            cluster.create(new NewTopic(TOPIC, PARTITIONS, (short) 3));
            assertThat(crossingShares("Tailrace", cluster.nodes.bootstrap(), cluster.admin))
                    .allMatch(it -> it <= 0.05);
        }
    }

    @Test
    void kafkasGroupsIgnoreRacks() throws Exception {
        try (KafkaCluster kafka = new KafkaCluster(dir, LAYOUT.length())) {
            kafka.start(id -> List.of(
                    "broker.rack=" + rack(id),
                    "share.coordinator.state.topic.num.partitions=3",
                    "broker.session.timeout.ms=120000"));
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrap()))) {
                createTopics(admin, new NewTopic(TOPIC, PARTITIONS, (short) 3));
                assertThat(crossingShares("Kafka", kafka.bootstrap(), admin)).allMatch(it -> it > 0.05);
            }
        }
    }

    private double bytesPerWrittenByte(boolean usesRacks) throws Exception {
        try (ZonedCluster cluster = new ZonedCluster(dir, LAYOUT, usesRacks, NO_FAILOVER)) {
            cluster.awaitNodes();
            cluster.create(new NewTopic(TOPIC, PARTITIONS, (short) 3));
            List<String> groups = List.of("first", "second", "third");
            groups.forEach(group -> RACKS.forEach(rack -> consume(cluster.nodes.bootstrap(), group, rack, usesRacks)));
            awaitAssignments(cluster.admin, groups, List.of());
            List<Socket> pages = new ArrayList<>();
            for (int node = 1; node <= LAYOUT.length(); node++) {
                pages.add(cluster.page(node));
                ZonedCluster.subscribe(pages.getLast(), TOPIC, "earliest", RECORDS);
                pages.getLast().next("subbed");
            }
            long nodesBefore = bytesBetweenNodes(cluster);
            produce(cluster.nodes.bootstrap(), usesRacks);
            for (Socket page : pages) {
                page.values(RECORDS);
                page.close();
            }
            double written = cluster
                            .admin
                            .describeLogDirs(IntStream.rangeClosed(1, LAYOUT.length())
                                    .boxed()
                                    .toList())
                            .allDescriptions()
                            .get(60, SECONDS)
                            .values()
                            .stream()
                            .flatMap(dirs -> dirs.values().stream())
                            .flatMap(it -> it.replicaInfos().entrySet().stream())
                            .filter(it -> it.getKey().topic().equals(TOPIC))
                            .mapToLong(it -> it.getValue().size())
                            .sum()
                    / 3.0;
            double nodes = (bytesBetweenNodes(cluster) - nodesBefore) / written;
            double producers = bytes("producer", true) / written;
            double consumers =
                    groups.stream().mapToDouble(group -> bytes(group, true)).sum() / written;
            System.out.printf(
                    "zones: racks used %b, %.0f bytes of batches; between racks for each: nodes %.4f, producers %.4f, groups %.4f, all %.4f%n",
                    usesRacks, written, nodes, producers, consumers, nodes + producers + consumers);
            System.out.printf(
                    "zones: the metric has replication %.4f, gateway %.4f%n",
                    cluster.crossRackBytes("replication") / written, cluster.crossRackBytes("gateway") / written);
            closeClients();
            return nodes + producers + consumers;
        }
    }

    /** Returns the part of the bytes that crosses racks, for a consumer group and a share group. */
    private List<Double> crossingShares(String product, String bootstrap, Admin admin) throws Exception {
        // By default, a share group skips the records before its first fetch, and Kafka does not report that fetch.
        ShareClients.configure(admin, "sharers", "share.auto.offset.reset", "earliest");
        for (int member = 0; member < 2 * RACKS.size(); member++) {
            String rack = RACKS.get(member / 2);
            consume(bootstrap, "consumers", rack, true);
            KafkaShareConsumer<String, String> sharer = new KafkaShareConsumer<>(
                    Map.of("bootstrap.servers", bootstrap, "group.id", "sharers", "client.rack", rack),
                    new StringDeserializer(),
                    new StringDeserializer());
            sharer.subscribe(List.of(TOPIC));
            clients.add(new Client(
                    "sharers", rack, sharer::metrics, () -> sharer.poll(POLL).count(), sharer::close));
        }
        awaitAssignments(admin, List.of("consumers"), List.of("sharers"));
        assertEvenLeaders(admin);
        produce(bootstrap, false);
        assertEvenLeaders(admin);
        List<Double> shares = List.of(
                bytes("consumers", true) / bytes("consumers", false), bytes("sharers", true) / bytes("sharers", false));
        System.out.printf(
                "zones: %s, between racks: consumer group %.4f, share group %.4f%n",
                product, shares.get(0), shares.get(1));
        closeClients();
        return shares;
    }

    /**
     * An overloaded node can be fenced despite its long session. Its leaders then move or are placed elsewhere, and with all
     * leaders in one rack, two thirds of the bytes cross racks under any balanced assignment.
     */
    private static void assertEvenLeaders(Admin admin) {
        List<TopicPartitionInfo> partitions =
                ClusterProcesses.describe(admin, TOPIC).partitions();
        assertThat(partitions)
                .as("the measurement needs the preferred leaders")
                .allMatch(it -> it.replicas().getFirst().equals(it.leader()));
        for (String rack : RACKS) {
            assertThat(partitions)
                    .as("the measurement needs a third of the leaders in rack " + rack)
                    .filteredOn(it -> rack(it.leader().id()).equals(rack))
                    .hasSize(PARTITIONS / RACKS.size());
        }
    }

    private void consume(String bootstrap, String group, String rack, boolean namesRack) {
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        group,
                        "group.protocol",
                        "consumer",
                        "auto.offset.reset",
                        "earliest",
                        "client.rack",
                        namesRack ? rack : ""),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.subscribe(List.of(TOPIC));
        clients.add(new Client(
                group, rack, consumer::metrics, () -> consumer.poll(POLL).count(), consumer::close));
    }

    private void poll() {
        for (Client client : clients) {
            if (!client.role.equals("producer")) {
                received.computeIfAbsent(client.role, first -> new AtomicLong()).addAndGet(client.poll.getAsInt());
            }
        }
    }

    private void awaitAssignments(Admin admin, Collection<String> groups, Collection<String> shareGroups) {
        Eventually.await()
                .atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .ignoreExceptions()
                .untilAsserted(() -> {
                    poll();
                    admin.describeConsumerGroups(groups).all().get(30, SECONDS).forEach((id, group) -> assertThat(
                                    group.members())
                            .hasSize(members(id))
                            .allMatch(it -> it.assignment().topicPartitions().size() == PARTITIONS / members(id)));
                    admin.describeShareGroups(shareGroups)
                            .all()
                            .get(30, SECONDS)
                            .forEach((id, group) -> assertThat(group.members())
                                    .hasSize(members(id))
                                    .allMatch(it -> it.memberEpoch() == group.groupEpoch()
                                            && !it.assignment()
                                                    .topicPartitions()
                                                    .isEmpty()));
                });
    }

    private int members(String group) {
        return (int) clients.stream().filter(it -> it.role.equals(group)).count();
    }

    /** Writes records without keys from each rack, and returns when every group has read them. */
    private void produce(String bootstrap, boolean isRackAware) {
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        for (String rack : RACKS) {
            KafkaProducer<String, String> producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", bootstrap, "client.rack", rack, "partitioner.rack.aware", isRackAware),
                    new StringSerializer(),
                    new StringSerializer());
            producers.add(producer);
            clients.add(new Client("producer", rack, producer::metrics, () -> 0, producer::close));
        }
        for (int i = 0; i < RECORDS; i++) {
            producers.get(i % producers.size()).send(new ProducerRecord<>(TOPIC, VALUE));
            if (i % 1_000 == 0) {
                poll();
            }
        }
        producers.forEach(KafkaProducer::flush);
        Eventually.await().atMost(Duration.ofMinutes(5)).pollInSameThread().untilAsserted(() -> {
            poll();
            assertThat(received.values()).allMatch(it -> it.get() >= RECORDS);
        });
    }

    /** Returns the bytes that some clients have sent and received since they started. */
    private double bytes(String role, boolean onlyBetweenRacks) {
        double bytes = 0;
        for (Client client : clients.stream().filter(it -> it.role.equals(role)).toList()) {
            for (Map.Entry<MetricName, ? extends Metric> metric :
                    client.metrics.get().entrySet()) {
                String connection = metric.getKey().tags().get("node-id");
                if (connection != null && metric.getKey().name().matches("(incoming|outgoing)-byte-total")) {
                    boolean counts =
                            !onlyBetweenRacks || !rack(node(connection)).equals(client.rack);
                    bytes += counts ? (Double) metric.getValue().metricValue() : 0;
                }
            }
        }
        return bytes;
    }

    /** Clients number their bootstrap connections from -1 down, and those to coordinators from the highest int down. */
    private static int node(String connection) {
        int id = Math.abs(Integer.parseInt(connection.substring("node-".length())));
        return id > LAYOUT.length() ? Integer.MAX_VALUE - id : id;
    }

    private static String rack(int node) {
        return LAYOUT.substring(node - 1, node);
    }

    /** Returns the bytes that the open sockets of the nodes have received from nodes in other racks. */
    private static long bytesBetweenNodes(ZonedCluster cluster) throws IOException {
        Map<String, String> racksByPid = new HashMap<>();
        ProcessHandle.current().descendants().forEach(process -> {
            Matcher node = Pattern.compile("node\\.id=(\\d+)").matcher(commandLine(process));
            if (node.find()) {
                racksByPid.put(Long.toString(process.pid()), cluster.rack(Integer.parseInt(node.group(1))));
            }
        });
        assertThat(racksByPid).hasSize(LAYOUT.length());
        String listing = new String(
                new ProcessBuilder("ss", "-tinpHO", "state", "established")
                        .start()
                        .getInputStream()
                        .readAllBytes(),
                StandardCharsets.UTF_8);
        Matcher socket = Pattern.compile(
                        "(?m)^\\S+ +\\S+ +\\S+:(\\d+) +\\S+:(\\d+) +\\S+pid=(\\d+),(?:.*bytes_received:(\\d+))?")
                .matcher(listing);
        Map<List<String>, String> racksByPorts = new HashMap<>();
        Map<List<String>, Long> received = new HashMap<>();
        while (socket.find()) {
            if (racksByPid.containsKey(socket.group(3))) {
                racksByPorts.put(List.of(socket.group(1), socket.group(2)), racksByPid.get(socket.group(3)));
                received.put(
                        List.of(socket.group(1), socket.group(2)),
                        socket.group(4) == null ? 0 : Long.parseLong(socket.group(4)));
            }
        }
        long bytes = 0;
        for (Map.Entry<List<String>, Long> it : received.entrySet()) {
            String peer = racksByPorts.get(it.getKey().reversed());
            bytes += peer != null && !peer.equals(racksByPorts.get(it.getKey())) ? it.getValue() : 0;
        }
        assertThat(bytes).isPositive();
        return bytes;
    }

    /** The JDK cuts long command lines off. */
    private static String commandLine(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
        } catch (IOException ended) {
            return "";
        }
    }
}
