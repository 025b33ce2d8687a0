// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.controller.CleanShutdown;
import io.tailrace.broker.simulation.platform.Alters;
import io.tailrace.broker.simulation.platform.Replaces;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.StoreAddress;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.replication.FollowerEffect;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogFailure;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.SetAsideWriter;
import io.tailrace.log.ShardLog;
import io.tailrace.log.journal.JournalPolicy;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Intercepts calls of the shards, and reports them to the {@link Oracle}. */
public final class Probes {

    private static SimCluster cluster;
    private static Oracle oracle;

    private Probes() {}

    static void attachTo(SimCluster newCluster) {
        cluster = newCluster;
        oracle = cluster.oracle;
    }

    @Replaces(value = ShardLog.class, in = "HostedPartitions")
    public static PartitionLog create(ShardLog shard, TopicPartition name, Uuid topicId, LogConfig config, long nowMs) {
        PartitionLog log = shard.create(name, topicId, config, nowMs);
        oracle.observe(log);
        return log;
    }

    @Replaces(value = ShardLog.class, in = "HostedPartitions")
    public static void delete(ShardLog shard, TopicPartition name) {
        oracle.onDeletion(name);
        shard.delete(name);
    }

    @Replaces(value = PartitionLog.class, in = "HostedPartitions")
    public static void startEpoch(PartitionLog log, int leaderEpoch) {
        log.startEpoch(leaderEpoch);
        oracle.onElection(log, leaderEpoch);
    }

    @Replaces(value = PartitionLog.class, in = "HostedPartition")
    public static void onHighWatermark(PartitionLog log, long highWatermark) {
        log.onHighWatermark(highWatermark);
        oracle.onHighWatermark(log, highWatermark);
    }

    /** A follower calls this before each fetch. */
    @Replaces(value = PartitionLog.class, in = "Followers")
    public static boolean hasRoomForCopies(PartitionLog log, long nowMs) {
        oracle.observe(log);
        return log.hasRoomForCopies(nowMs);
    }

    @Replaces(value = PartitionLog.class, in = "Followers")
    public static long truncateTo(PartitionLog log, long offset) {
        long endOffset = log.truncateTo(offset);
        oracle.onTruncation(log);
        return endOffset;
    }

    /**
     * A follower sets records aside when it suspects that its leader lacks committed ones, which no run allows. The
     * suspicion is legitimate only after an unclean election, or if the follower's last leader epoch is corrupt.
     */
    @Replaces(value = PartitionLog.class, in = "SetAsideCopies")
    public static SetAsideWriter beginSetAside(PartitionLog log, long offset) {
        oracle.require(
                (cluster.imageOf(log.topicPartition()).unclean() && offset >= log.committedOffset())
                        || oracle.hasDamagedEpoch(log),
                () -> "LOST_COMMIT: " + log + " is set aside from offset " + offset);
        return log.beginSetAside(offset);
    }

    @Replaces(value = FollowerEffect.Truncate.class, in = "Followers")
    public static boolean belowHighWatermark(FollowerEffect.Truncate truncation) {
        oracle.require(!truncation.belowHighWatermark(), () -> "LOST_COMMIT: " + truncation);
        return truncation.belowHighWatermark();
    }

    @Replaces(value = ShardLog.class, in = "Housekeeping")
    public static boolean recoverNext(ShardLog shard, Consumer<LogFailure> onFailure) {
        return shard.recoverNext(onFailure.andThen(oracle::onFailedRecovery));
    }

    @Replaces(value = CleanShutdown.class, in = "NodeMetadata")
    public static void leave(Path directory, long brokerEpoch, List<String> directoryIds) throws IOException {
        CleanShutdown.leave(directory, brokerEpoch, directoryIds);
        oracle.onCleanShutdown();
    }

    /** Journals of the real size would take most of the memory, and would never fill up in a short run. */
    @Replaces(value = JournalPolicy.class, in = "Journal")
    public static int fileBytes(JournalPolicy policy) {
        return Math.min(policy.fileBytes(), 512 << 10);
    }

    @Replaces(value = BrokerHeartbeat.class, in = "NodeHeartbeats")
    public static boolean wantFence(BrokerHeartbeat heartbeat) {
        return heartbeat.wantFence()
                || cluster.host(heartbeat.nodeId()).orElseThrow().staysFenced();
    }

    @Replaces(value = StoreAddress.class, in = "BackupVerticle")
    public static ObjectStore open(StoreAddress address, Vertx vertx, long timeoutMs, Path spool) {
        return address.toString().equals(Plan.BACKUP_PLACE)
                ? cluster.backupStore
                : address.open(vertx, timeoutMs, spool);
    }

    /** The scrub of the remote store starts a pass after 28 of these intervals, which no run would reach. */
    @Alters(value = "TieringSettings.sweepIntervalMs", in = "RemoteScrub")
    public static long scrubInterval(long sweepIntervalMs) {
        return sweepIntervalMs / 10;
    }
}
