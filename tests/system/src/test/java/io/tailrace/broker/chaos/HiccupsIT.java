// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Real disks stall together, and a real process pauses repeatedly. {@code bin/chaos hiccups} runs it. It needs root, and a
 * machine that adds no long pauses of its own.
 */
@EnabledIfSystemProperty(named = "tailrace.chaos.hiccups", matches = "true")
@Tag("cluster")
@RunsAlone
class HiccupsIT {

    private static final String TOPIC = "plain";
    private static final int PARTITIONS = 6;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private final List<Future<RecordMetadata>> sent = new ArrayList<>();
    private ClusterProcesses cluster;
    private KafkaProducer<byte[], byte[]> producer;

    @Test
    void aSharedStallAndARecurringPauseMoveNoLeader() throws Exception {
        Path dir = Path.of(
                        "target", "chaos", "hiccups-" + ProcessHandle.current().pid())
                .toAbsolutePath();
        try (RootSite site = new RootSite(dir, NODES.size());
                ClusterProcesses nodes = new ClusterProcesses(dir, site.places());
                Admin admin = nodes.admin();
                KafkaProducer<byte[], byte[]> plain = new KafkaProducer<>(
                        Map.of("bootstrap.servers", nodes.bootstrap(), "enable.idempotence", false),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            cluster = nodes;
            producer = plain;
            for (int node : NODES) {
                cluster.start(node);
            }
            cluster.eventually(
                    () -> assertThat(admin.describeCluster().nodes().get()).hasSameSizeAs(NODES));
            StockClients.createTopics(admin, new NewTopic(TOPIC, PARTITIONS, (short) 3));
            writeFor(3);
            stallAllDisks(site, admin);
            pauseTwice();
        }
    }

    private void stallAllDisks(RootSite site, Admin admin) throws Exception {
        Placement before = settled();
        long term = admin.describeMetadataQuorum().quorumInfo().get().leaderEpoch();
        NODES.forEach(site::freeze);
        Future<Void> created =
                admin.createTopics(List.of(new NewTopic("new", 1, (short) 3))).all();
        writeFor(12); // longer than replica.lag.time.max.ms, and shorter than the timeout of that request
        site.thaw(1);
        site.thaw(2);
        writeFor(1);
        site.thaw(3);
        writeFor(3);
        created.get();

        assertThat(settled().partitions()).as(cluster::outputs).containsAllEntriesOf(before.partitions());
        assertThat(admin.describeMetadataQuorum().quorumInfo().get().leaderEpoch())
                .as(cluster::outputs)
                .isEqualTo(term);
        assertThat(StockClients.endOffsets(admin, TOPIC, PARTITIONS).stream()
                        .mapToLong(Long::longValue)
                        .sum())
                .isEqualTo(sent.size());
    }

    private void pauseTwice() throws Exception {
        int controller = settled().controller();
        pause(controller);
        pause(controller);

        assertThat(cluster.printed(controller % NODES.size() + 1))
                .as(cluster::outputs)
                .filteredOn(line -> line.contains("is fenced, because"))
                .hasSizeLessThan(2);
    }

    private void pause(int node) throws Exception {
        cluster.pause(node);
        writeFor(5);
        cluster.resume(node);
        writeFor(3);
        settled();
    }

    private void writeFor(int seconds) throws InterruptedException {
        for (int i = 0; i < 20 * seconds; i++) {
            sent.add(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, new byte[1])));
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** Waits until all records are acknowledged, and all replicas are in sync. */
    private Placement settled() throws Exception {
        for (Future<RecordMetadata> record : sent) {
            record.get();
        }
        cluster.eventually(
                () -> assertThat(Placement.at(cluster.address(1)).incomplete()).isEmpty());
        return Placement.at(cluster.address(1));
    }
}
