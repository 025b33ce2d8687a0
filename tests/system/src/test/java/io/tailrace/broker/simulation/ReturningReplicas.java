// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.replication.CrashElection;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Replays incidents in which a replica returns to a leader with another history. They use a partition that no other client
 * writes to, and stop only the two observers among five nodes, so that the cluster keeps its controller.
 */
final class ReturningReplicas {
    private static final TopicPartition PARTITION = new TopicPartition(Plan.TABLE, 0);

    private final SimCluster cluster;
    private final Operator operator;
    private final Client client;
    private final BiConsumer<String, Supplier<List<String>>> await;
    private final Host first;
    private final Host second;

    /** @param await runs the cluster until a list of defects is empty, or reports the named failure */
    ReturningReplicas(SimCluster cluster, Operator operator, BiConsumer<String, Supplier<List<String>>> await) {
        this.cluster = cluster;
        this.operator = operator;
        this.client = new Client(cluster);
        this.await = await;
        List<Host> observers = cluster.hosts().stream()
                .filter(it -> !cluster.quorum.voterIds().contains(it.id()))
                .toList();
        this.first = observers.getFirst();
        this.second = observers.getLast();
    }

    void emptyTheLeader() {
        place(List.of(first.id(), second.id()));
        write("k", -1);
        until("the follower does not stop", second.stop()::isComplete);
        first.kill();
        cluster.diskDamage.victim(first);
        cluster.diskDamage.emptyDisk();
        for (int start = 0; start < 2; start++) { // the second start finds a log, which is as empty
            until("the leader does not stop", first.stop()::isComplete);
            first.start();
            cluster.scheduler.runFor(CrashElection.MAX_WAIT_MS + 10_000);
        }
        Future<List<String>> status = new Status(cluster).all();
        until("the status is not served", status::isComplete);
        String expected = "wait for the replicas on nodes [" + second.id() + "]: " + PARTITION;
        until("the status lacks: " + expected, () -> status.result().toString().contains(expected));
        second.start();
        await.accept("replicas do not catch up", cluster::defects);
        write("later", -1);
    }

    void compactAnEpochStart() {
        Host third = cluster.host(cluster.quorum.voterIds().getFirst()).orElseThrow();
        place(List.of(first.id(), second.id(), third.id()));
        until("a node does not stop", first.stop()::isComplete);
        untilLeads(second);
        write("k", -1);
        long epochStart = cluster.oracle.committedEnd(PARTITION);

        Runnable repair = cluster.network.cut(second.id(), third.id());
        write("k", 1);
        write("k", 1);
        second.losePower();
        untilLeads(third);
        repair.run();

        // The first two records become a gap. No later one does, because any other gap makes a follower start over.
        IntStream.range(0, 20).forEach(it -> write("key " + Math.max(it, 2), -1));
        until("the log is not compacted", () -> !ReplicaFiles.batches(third, PARTITION)
                .containsKey(epochStart + 1));
        first.start();
        until(
                "a replica does not catch up",
                () -> cluster.imageOf(PARTITION).isr().contains(first.id()));
        boolean isHidden = cluster.plan.scenario().kind() == Scenario.Kind.HIDDEN_EPOCH_START;
        until(
                "the copy begins the epoch elsewhere",
                () -> ReplicaFiles.batches(first, PARTITION).containsKey(epochStart) != isHidden);
        operator.electPreferredLeaders();
        untilLeads(first);
        second.start();
    }

    private void place(List<Integer> replicas) {
        until("the topic is not created", operator.createTopic(PARTITION.topic())::isComplete);
        operator.reassign(PARTITION, replicas);
        until(
                "the replicas do not move",
                () -> cluster.imageOf(PARTITION).replicas().equals(replicas));
        await.accept("replicas do not catch up", cluster::defects);
        operator.electPreferredLeaders();
        untilLeads(first);
    }

    private void write(String key, int acks) {
        SimpleRecord record = new SimpleRecord(key.getBytes(StandardCharsets.UTF_8), new byte[200]);
        Future<Errors> error = client.retry(
                10,
                () -> client.produceAt(
                        cluster.imageOf(PARTITION).leader(),
                        PARTITION,
                        MemoryRecords.withRecords(Compression.NONE, record),
                        acks));
        until("a record is not stored", () -> error.result() == Errors.NONE);
    }

    private void untilLeads(Host host) {
        until(
                "node " + host.id() + " does not lead",
                () -> cluster.imageOf(PARTITION).leader() == host.id());
    }

    private void until(String failure, BooleanSupplier condition) {
        await.accept(failure, () -> condition.getAsBoolean() ? List.of() : List.of(PARTITION.toString()));
    }
}
