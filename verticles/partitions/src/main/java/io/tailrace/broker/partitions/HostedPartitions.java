// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.machine.MachineRunner;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.OffsetFloors;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.FollowerEvent;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.LocalLogs;
import io.tailrace.cluster.replication.ReplicaRoles;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.cluster.replication.RoleEffect;
import io.tailrace.cluster.replication.RoleEvent;
import io.tailrace.cluster.replication.Witnesses;
import io.tailrace.log.LogConfig;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The open partitions of a shard. {@link ReplicaRoles} decides which are open, led, followed and deleted; this class
 * carries that out.
 */
final class HostedPartitions {

    private static final Logger LOG = LoggerFactory.getLogger(HostedPartitions.class);

    private final int nodeId;
    private final long replicaLagMaxMs;
    private final MetadataView metadata;
    private final ShardLog shardLog;
    private final LogConfigs configs;
    private final LeaderHost leaders;
    private final Followers followers;
    private final ParkedReads reads;
    private final LogComparisons comparisons;
    private final ReplicaRoles roles;
    private final MachineRunner<RoleEvent, RoleEffect> runner;
    private final Map<PartitionKey, HostedPartition> byKey = new HashMap<>();

    private final Map<PartitionKey, ClientTraffic> trafficOfClosed = new HashMap<>();

    /** The partitions that this node leads and that have other replicas. */
    private final Set<HostedPartition> followed = new LinkedHashSet<>();

    /**
     * The fetches that wait for records in partitions that have no log yet, because nothing was ever written to them.
     */
    private final Map<PartitionKey, WaitList> awaitingLog = new HashMap<>();

    private RemoteImage remote = RemoteImage.EMPTY;
    private long lastElectionMs;

    HostedPartitions(
            int shard,
            ShardSettings settings,
            ShardDependencies deps,
            ShardLog shardLog,
            LeaderHost leaders,
            Followers followers,
            ParkedReads reads,
            LogComparisons comparisons) {
        this.nodeId = settings.nodeId();
        this.replicaLagMaxMs = settings.replicaLagMaxMs();
        this.metadata = deps.metadata();
        this.shardLog = shardLog;
        this.configs = new LogConfigs(deps.layers(), deps.remoteStore().isPresent());
        this.leaders = leaders;
        this.followers = followers;
        this.reads = reads;
        this.comparisons = comparisons;
        int shards = deps.bus().shardCount();
        this.roles = new ReplicaRoles(
                nodeId,
                deps.incarnationId(),
                new Logs(),
                name -> PartitionKey.shard(name.topic(), name.partition(), shards) == shard,
                (image, topic) -> configs.of(image, topic).replication().minInSyncReplicas());
        this.runner = new MachineRunner<>(roles, this::perform);
    }

    /** The logs of this shard, as {@link ReplicaRoles} sees them. */
    private final class Logs implements LocalLogs {

        @Override
        public void forEach(BiConsumer<Uuid, TopicPartition> visitor) {
            shardLog.partitions().forEach(log -> visitor.accept(log.topicId(), log.topicPartition()));
        }

        @Override
        public @Nullable Uuid topicId(TopicPartition name) {
            return shardLog.partition(name).map(PartitionLog::topicId).orElse(null);
        }

        @Override
        public boolean isCorrupt(TopicIdPartition partition) {
            HostedPartition hosted = byKey.get(key(partition));
            return hosted != null && hosted.isCorrupt() && !isHeld(hosted);
        }

        @Override
        public boolean hasOfflineDirectory() {
            return !shardLog.directoryFailures().isEmpty();
        }
    }

    static PartitionKey key(TopicIdPartition partition) {
        return new PartitionKey(partition.topicId(), partition.topic(), partition.partition());
    }

    private static TopicIdPartition id(PartitionKey key) {
        return new TopicIdPartition(key.topicId(), key.topicPartition());
    }

    Collection<HostedPartition> all() {
        return byKey.values();
    }

    /** Returns the partition, or null if it is not open. */
    @Nullable
    HostedPartition hosted(PartitionKey key) {
        return byKey.get(key);
    }

    @Nullable
    HostedPartition hosted(TopicPartition name) {
        return shardLog.partition(name)
                .map(log -> byKey.get(new PartitionKey(log.topicId(), name.topic(), name.partition())))
                .orElse(null);
    }

    ShardLog shardLog() {
        return shardLog;
    }

    /** Returns the partition, and opens it if necessary. Returns null if it has no log here; see {@link #absence}. */
    @Nullable
    HostedPartition find(PartitionKey key, long nowMs) {
        return find(key, false, nowMs);
    }

    /** Like {@link #find}, but creates a missing log if the partition belongs on this node. */
    @Nullable
    HostedPartition findOrCreate(PartitionKey key, long nowMs) {
        return find(key, true, nowMs);
    }

    private @Nullable HostedPartition find(PartitionKey key, boolean toWrite, long nowMs) {
        HostedPartition hosted = byKey.get(key);
        if (hosted == null) {
            runner.feed(
                    new RoleEvent.Wanted(id(key), toWrite || remoteLog(key) != null || offsetFloor(key) > 0), nowMs);
            hosted = byKey.get(key);
        }
        return hosted;
    }

    /** Returns the error for the client after {@link #findOrCreate} has returned null for this partition. */
    Errors failure(PartitionKey key) {
        Errors absence = absence(key, -1);
        return absence == Errors.NONE ? Errors.KAFKA_STORAGE_ERROR : absence;
    }

    /**
     * Returns the error for the client after {@link #find} has returned null for this partition.
     *
     * @param leaderEpoch the epoch that the client expects, or -1
     * @return NONE if this node leads the partition, and it has no log only because nothing was ever written to it
     */
    Errors absence(PartitionKey key, int leaderEpoch) {
        return roles.absence(id(key), leaderEpoch);
    }

    /** Returns true if this node leads the partition as far as it knows. */
    boolean leads(PartitionKey key) {
        HostedPartition hosted = byKey.get(key);
        return hosted == null
                ? absence(key, -1) == Errors.NONE
                : hosted.leader().isLeading();
    }

    /** Returns the {@link Witnesses} of a partition that this node {@link #leads}. */
    List<Integer> witnesses(PartitionKey key) {
        ClusterImage image = roles.image();
        TopicImage topic = image.topic(key.topicId()).orElseThrow();
        HostedPartition hosted = byKey.get(key);
        LogConfig.ReplicationConfig config = configs.of(image, topic).replication();
        return Witnesses.of(
                topic.partitions().get(key.partition()),
                node -> hosted != null && hosted.leader().isInSync(node),
                config.minInSyncReplicas(),
                config.uncleanElection(),
                image.brokers().size());
    }

    /** Returns true if the cluster has other nodes, running or not. */
    boolean hasOtherNodes() {
        return roles.image().brokers().size() > 1;
    }

    /** Returns the configuration of a scheduling topic's target, or its own while the target is missing. */
    LogConfig targetConfig(TopicImage topic) {
        return configs.of(roles.image(), ScheduleTopics.destination(topic, roles.image()));
    }

    /** Returns the partition's leader epoch in the image, or -1. */
    int leaderEpoch(PartitionKey key) {
        return roles.image()
                .partition(key.topic(), key.partition())
                .map(PartitionImage::leaderEpoch)
                .orElse(-1);
    }

    /** Returns the proof that this node leads the partition, or null. */
    @Nullable
    Proof prove(PartitionKey key, Authority authority) {
        if (!leads(key)) {
            return null;
        }
        HostedPartition hosted = byKey.get(key);
        return hosted == null ? authority.prove(key, leaderEpoch(key), false) : hosted.prove(authority);
    }

    /**
     * Returns NONE if a request may be answered from the leader's state, and otherwise its error. Call this after {@link #find}.
     *
     * @param leaderEpoch the epoch that the client expects, or -1
     */
    Errors admit(PartitionKey key, int leaderEpoch, Authority authority) {
        HostedPartition hosted = byKey.get(key);
        Errors error = hosted == null ? absence(key, leaderEpoch) : Lookups.check(hosted, leaderEpoch);
        return error == Errors.NONE && prove(key, authority) == null ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    }

    /**
     * Returns the list in which fetches wait for a partition that has no log yet. They are answered when the log is
     * created, or when this node stops being the leader.
     */
    WaitList awaitingLog(PartitionKey key) {
        return awaitingLog.computeIfAbsent(key, first -> new WaitList());
    }

    /**
     * Returns the partition's log with its topic's current settings applied, or null if this shard has none. Unlike
     * {@link #find}, it neither opens the partition nor loads the log into memory.
     */
    @Nullable
    PartitionLog logOf(PartitionKey key) {
        TopicImage topic = roles.image().topic(key.topicId()).orElse(null);
        PartitionLog log = topic == null
                ? null
                : shardLog.partition(new TopicPartition(topic.name(), key.partition()))
                        .orElse(null);
        if (topic == null || log == null) {
            return null;
        }
        log.updateConfig(configs.of(roles.image(), topic));
        return log;
    }

    /** Opens, closes and updates the partitions and their roles to match the newest cluster metadata. */
    void onImage(long nowMs) {
        ClusterImage image = metadata.image();
        if (image.version() > roles.image().version()) {
            updateRemoteLogs(image.remote());
            boolean wasRegistered = roles.brokerEpoch() >= 0;
            runner.feed(new RoleEvent.ImageChanged(image), nowMs);
            if (!wasRegistered && roles.brokerEpoch() >= 0) {
                finishDeletions();
            }
            wakeReadsOfLostPartitions();
        }
    }

    @SuppressWarnings("ReferenceEquality") // images share their unchanged parts
    private void updateRemoteLogs(RemoteImage now) {
        if (now.logs() != remote.logs()
                && !(now.logs().isEmpty() && remote.logs().isEmpty())) {
            if (remote.logs().isEmpty() && !configs.hasRemoteStore()) {
                LOG.error(
                        "the cluster has tiered topics, which this node cannot serve. Set remote.storage.to and restart it");
            }
            remote = now;
            byKey.forEach((key, hosted) -> hosted.remote(remoteLog(key)));
        }
    }

    @Nullable
    RemoteLog remoteLog(PartitionKey key) {
        return remote.log(key.topicId(), key.partition());
    }

    boolean hasRemoteLogs() {
        return !remote.logs().isEmpty();
    }

    /** Returns true if the partition's topic uses tiered storage, and this node has a remote store. */
    boolean isTiered(PartitionKey key) {
        return roles.image().topic(key.topicId()).filter(configs::isTiered).isPresent();
    }

    /**
     * Deletes the logs of topics that were deleted before this shard saw its first metadata image. Such logs remain if
     * the previous process stopped before it could delete them.
     */
    private void finishDeletions() {
        List<Path> unknown = new ArrayList<>(0);
        for (PartitionLog log : List.copyOf(shardLog.partitions())) {
            String topic = log.topicPartition().topic();
            if (topic.equals(roles.image().topicNames().get(log.topicId()))) {
                continue;
            }
            if (metadata.wasDeletedAtStart(log.topicId(), topic)) {
                delete(new RoleEffect.Delete(
                        new TopicIdPartition(log.topicId(), log.topicPartition()), RoleEffect.Reason.TOPIC_DELETED));
            } else {
                unknown.add(log.logDirectory().resolve(log.topicPartition().toString()));
            }
        }
        if (!unknown.isEmpty()) {
            LOG.warn(
                    "{} logs belong to topics that the cluster does not have. Delete their directories if you do not need the records: {}",
                    unknown.size(),
                    unknown.subList(0, Math.min(unknown.size(), 20)));
        }
    }

    private void wakeReadsOfLostPartitions() {
        awaitingLog.entrySet().removeIf(entry -> {
            if (absence(entry.getKey(), -1) != Errors.NONE) {
                reads.wake(entry.getValue());
            }
            return entry.getValue().size() == 0;
        });
    }

    /** Unloads unused logs from memory. */
    void unloadIdleLogs(long nowMs) {
        shardLog.restIdle(nowMs, log -> closeUnused(Housekeeping.key(log), nowMs));
    }

    /**
     * Closes a partition whose log was unloaded from memory, if no request waits for it and it has no other replicas.
     */
    void closeUnused(PartitionKey key, long nowMs) {
        HostedPartition hosted = byKey.get(key);
        if (hosted != null && hosted.isUnused()) {
            runner.feed(new RoleEvent.Unused(id(key)), nowMs);
        }
    }

    /** Returns the traffic of clients since the process started, or empty if there was none. */
    Optional<DescribePartitions.Traffic> traffic(PartitionKey key) {
        HostedPartition hosted = byKey.get(key);
        return Optional.ofNullable(hosted == null ? trafficOfClosed.get(key) : hosted.traffic())
                .map(ClientTraffic::sum);
    }

    /** Marks a log as corrupt. It is deleted later, when the cluster metadata shows that this is safe. */
    void foundCorrupt(PartitionKey key, long nowMs) {
        HostedPartition hosted = find(key, nowMs);
        if (hosted != null) {
            hosted.foundCorrupt();
        }
    }

    /** Returns true if a failed replica must be reported to the controller; see {@link ReplicaRoles#isToBeReported}. */
    boolean isToBeReported(PartitionKey key, boolean isReadable, boolean isCorrupt) {
        HostedPartition hosted = byKey.get(key);
        return (hosted == null || !(isHeld(hosted) || awaitsSuccessor(hosted)))
                && roles.isToBeReported(id(key), isReadable, isCorrupt);
    }

    /** Returns true if a report would end the search for an intact replica, and leave the partition without a leader. */
    private boolean awaitsSuccessor(HostedPartition hosted) {
        return hosted.log().isCorrupt()
                && comparisons.isComparing(hosted)
                && hosted.image().elr().isEmpty();
    }

    /** Returns true if the log is corrupt, but must stay as it is for now; see {@link CorruptLogHold}. */
    boolean isHeld(HostedPartition hosted) {
        return hosted.isCorrupt()
                && hosted.key()
                        .in(roles.image())
                        .filter(partition -> hosted.hold().isHeld(roles.image(), partition, SteadyClock.nowMs()))
                        .isPresent()
                && !hosted.follower().isServed(); // a leader that serves fetches has finished comparing
    }

    /** Returns true if the ISR has this node and another one, which could continue alone. */
    boolean isInSyncWithOthers(PartitionKey key) {
        return roles.isInSyncWithOthers(id(key));
    }

    /** Returns the broker epoch of this process, or -1 until the image has its registration. */
    long brokerEpoch() {
        return roles.brokerEpoch();
    }

    /** Call this when a log's start offset has advanced. */
    void onLogChanged(HostedPartition partition, long nowMs) {
        leaders.onLogChanged(partition, nowMs);
    }

    /** Returns the partitions whose log could not be created, because the disk is full or has failed. */
    Set<TopicIdPartition> unopened() {
        return roles.unopened();
    }

    /** Returns the partitions whose log may be in a directory that was offline at the start. */
    Set<TopicIdPartition> offline() {
        return roles.offline();
    }

    /** Retries failed opens, and lets leaders check their followers for lag. */
    void tick(long nowMs) {
        runner.feed(new RoleEvent.Ticked(), nowMs);
        long stallMs = metadata.recentStallMs();
        for (HostedPartition hosted : followed) {
            leaders.step(hosted, new LeaderEvent.Ticked<>(hosted.log().logEndOffset(), stallMs), nowMs);
        }
        for (HostedPartition hosted :
                followed.stream().filter(it -> it.coverage().mustYield()).toList()) {
            changeRole(hosted, () -> yieldIfIncomplete(hosted, nowMs), nowMs);
        }
    }

    /**
     * Makes a leader that lacks records look for a successor. It may lead again in the same epoch, so it must not forget
     * an ISR change that the image does not show yet.
     */
    private void yieldIfIncomplete(HostedPartition hosted, long nowMs) {
        ReplicaSet replicas = hosted.coverage().mustYield()
                ? hosted.leader().settledReplicas().orElse(null)
                : null;
        if (replicas != null && replicas.partitionEpoch() == hosted.image().partitionEpoch()) {
            resign(hosted, Errors.NOT_LEADER_OR_FOLLOWER, nowMs);
            leadOrCompare(hosted, replicas, nowMs);
        }
    }

    private void leadOrCompare(HostedPartition hosted, ReplicaSet replicas, long nowMs) {
        if (!comparisons.delays(hosted, replicas)) {
            lead(hosted, replicas, nowMs);
        }
    }

    /** Responds to all waiting reads, because the shard stops. */
    void wakeAll() {
        byKey.values().forEach(partition -> reads.wake(partition.readers()));
        awaitingLog.values().forEach(reads::wake);
    }

    private void perform(RoleEffect effect, long nowMs) {
        switch (effect) {
            case RoleEffect.Open it -> open(it, nowMs);
            case RoleEffect.Delete it -> delete(it);
            // The shard has not seen the images that the node replayed at its start.
            case RoleEffect.SetAside it
            when metadata.wasDeletedAtStart(
                    it.partition().topicId(), it.partition().topic()) ->
                delete(new RoleEffect.Delete(it.partition(), RoleEffect.Reason.TOPIC_DELETED));
            case RoleEffect.SetAside it -> {
                TopicPartition name = it.partition().topicPartition();
                LOG.warn(
                        "{}: the log {}; its directory now ends in -stray",
                        name,
                        it.isCorrupt()
                                ? "is corrupt, and may have records that the leader lacks"
                                : "has the id of another topic, or a damaged one");
                shardLog.setAside(name);
            }
            case RoleEffect.OnOpen it -> {
                HostedPartition hosted = byKey.get(key(it.partition()));
                if (hosted == null) {
                    throw new IllegalStateException("not open: " + it);
                }
                changeRole(hosted, () -> perform(it, hosted, nowMs), nowMs);
                if (!(it instanceof RoleEffect.Update)) {
                    // A read that waited for this log can be answered only now that the replica has its role.
                    Optional.ofNullable(awaitingLog.remove(hosted.key())).ifPresent(reads::wake);
                }
            }
        }
    }

    /**
     * Makes this node the leader of a partition, after {@link LogComparisons} has found that no other replica has a
     * longer log.
     */
    void leadAfterComparison(HostedPartition hosted, ReplicaSet replicas, long nowMs) {
        changeRole(hosted, () -> lead(hosted, replicas, nowMs), nowMs);
    }

    private void changeRole(HostedPartition hosted, Runnable change, long nowMs) {
        try {
            change.run();
        } catch (StorageException failed) {
            if (hosted.log().isOnline()) {
                LOG.warn("{}: cannot lead yet: {}", hosted.key().topicPartition(), failed.getMessage());
                runner.feed(new RoleEvent.RoleDelayed(id(hosted.key())), nowMs);
            } else {
                LOG.error("{}: the log is offline", hosted.key().topicPartition(), failed);
                runner.feed(new RoleEvent.RoleFailed(id(hosted.key())), nowMs);
            }
        } finally {
            noteFollowed(hosted);
        }
    }

    private void noteFollowed(HostedPartition hosted) {
        if (hosted.leader().isLeading() && hosted.image().replicas().size() > 1) {
            followed.add(hosted);
        } else {
            followed.remove(hosted);
        }
    }

    private void perform(RoleEffect.OnOpen effect, HostedPartition hosted, long nowMs) {
        switch (effect) {
            case RoleEffect.Update it -> {
                hosted.topic(it.topic());
                hosted.log().updateConfig(configs.of(roles.image(), it.topic()));
            }
            case RoleEffect.Lead it -> {
                unfollow(hosted, nowMs);
                if (hosted.coverage().lacksRecords() && hosted.leader().isLeading()) {
                    resign(hosted, Errors.NOT_LEADER_OR_FOLLOWER, nowMs);
                }
                leadOrCompare(hosted, it.replicas(), nowMs);
            }
            case RoleEffect.LeadOn it -> {
                if (!comparisons.update(hosted, it.replicas())) {
                    leaders.step(hosted, new LeaderEvent.ReplicasChanged<>(it.replicas()), nowMs);
                    yieldIfIncomplete(hosted, nowMs);
                }
            }
            case RoleEffect.Follow it -> {
                if (hosted.image().isr().contains(nodeId)) {
                    hosted.markInSync();
                }
                resign(hosted, Errors.NOT_LEADER_OR_FOLLOWER, nowMs);
                followers.step(hosted, new FollowerEvent.Followed(it.leaderId(), it.leaderEpoch()), nowMs);
            }
            case RoleEffect.StandBy it -> {
                resign(hosted, Errors.NOT_LEADER_OR_FOLLOWER, nowMs);
                unfollow(hosted, nowMs);
            }
            case RoleEffect.Close it -> {
                byKey.remove(hosted.key());
                if (hosted.traffic() != null) {
                    trafficOfClosed.put(hosted.key(), hosted.traffic());
                }
                unfollow(hosted, nowMs);
                resign(hosted, it.why(), nowMs);
                reads.wake(hosted.readers());
            }
        }
    }

    private void open(RoleEffect.Open it, long nowMs) {
        TopicIdPartition partition = it.partition();
        boolean failedBefore = roles.unopened().contains(partition);
        boolean isNew = shardLog.partition(partition.topicPartition()).isEmpty();
        PartitionLog log;
        try {
            log = shardLog.create(
                    partition.topicPartition(), partition.topicId(), configs.of(roles.image(), it.topic()), nowMs);
        } catch (StorageException failed) {
            if (!failedBefore) {
                LOG.error("{}: cannot open the log", partition.topicPartition(), failed);
            }
            runner.feed(new RoleEvent.OpenFailed(partition), nowMs);
            return;
        }
        if (failedBefore) {
            LOG.info("{}: the log could be opened after earlier failures", partition.topicPartition());
        }
        PartitionKey key = key(partition);
        HostedPartition hosted = new HostedPartition(key, log, it.topic(), nodeId, replicaLagMaxMs, it.recopies());
        if (isNew) {
            hosted.markNewLog();
        }
        hosted.traffic(trafficOfClosed.remove(key));
        hosted.remote(remoteLog(key));
        byKey.put(key, hosted);
        runner.feed(new RoleEvent.Opened(partition), nowMs);
    }

    private void lead(HostedPartition hosted, ReplicaSet replicas, long nowMs) {
        hosted.markLeading();
        PartitionLog log = hosted.log();
        if (hosted.coverage().lacksRecords() || (log.hasLostStart() && hosted.remote() == null)) {
            LOG.warn(
                    "{}: leading without some records below offset {}. They are lost unless a follower has them",
                    log.topicPartition(),
                    hosted.coverage().intactFrom());
        }
        TieredLogs.continueRemoteLog(hosted);
        if (!hosted.isMirrored()) {
            log.startEpoch(replicas.leaderEpoch());
            long floor = offsetFloor(hosted.key());
            if (log.logEndOffset() < floor) {
                LOG.info(
                        "{}: records from offset {} on may be lost, so new records begin at {}",
                        log.topicPartition(),
                        log.logEndOffset(),
                        floor);
                log.skipTo(floor, replicas.leaderEpoch(), nowMs);
            }
        }
        leaders.step(hosted, new LeaderEvent.Elected<>(replicas, log.logEndOffset(), log.durableEndOffset()), nowMs);
        lastElectionMs = nowMs;
    }

    private long offsetFloor(PartitionKey key) {
        return OffsetFloors.of(roles.image(), key.topicId(), key.partition());
    }

    /** Returns when this shard last became the leader of a partition. */
    long lastElectionMs() {
        return lastElectionMs;
    }

    private void resign(HostedPartition hosted, Errors why, long nowMs) {
        comparisons.cancel(hosted);
        boolean wasLeading = hosted.leader().isLeading();
        leaders.step(hosted, new LeaderEvent.Resigned<>(why), nowMs);
        if (wasLeading) {
            reads.wake(hosted.readers());
        }
    }

    private void unfollow(HostedPartition hosted, long nowMs) {
        followers.step(hosted, new FollowerEvent.Unfollowed(), nowMs);
    }

    private void delete(RoleEffect.Delete it) {
        TopicPartition name = it.partition().topicPartition();
        Uuid topicId = it.partition().topicId();
        trafficOfClosed.remove(key(it.partition()));
        if (it.reason() == RoleEffect.Reason.TOPIC_DELETED) {
            configs.forget(topicId);
        }
        if (shardLog.partition(name)
                .filter(log -> log.topicId().equals(topicId))
                .isPresent()) {
            LOG.atLevel(it.reason() == RoleEffect.Reason.CORRUPT ? Level.WARN : Level.INFO)
                    .log("{}: deleting the log: {}", name, it.reason());
            shardLog.delete(name);
        }
    }
}
