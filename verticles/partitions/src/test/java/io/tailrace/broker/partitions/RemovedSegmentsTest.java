// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.Standing;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.FollowerEvent;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.cluster.replication.ReplicaWindows;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.AppendResult;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.SyncTicket;
import io.tailrace.log.TopicSettings;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.segment.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 has a log that is not tiered, with one record in each segment, and one of the segments is removed. */
class RemovedSegmentsTest {

    private static final LogConfig CONFIG = LogConfig.from(Map.of(TopicSettings.INTERNAL_SEGMENT_BYTES, "100"));
    private static final Read.Follower FOLLOWER = new Read.Follower(2, 1, null);

    @TempDir
    private Path directory;

    private final TestController controller = new TestController();
    private int minInSync = 1;
    private ShardLog shard;
    private HostedPartition partition;

    @AfterEach
    void close() {
        shard.close();
    }

    @Test
    void aConsumerDoesNotSkipRecordsThatAnotherReplicaHas() throws IOException {
        start(List.of(1, 2), 2);

        assertThat(read(1, null, ReadVerdict.Served.FROM_THE_LOG).error()).isEqualTo(Errors.NONE);
        assertThat(read(2, null, ReadVerdict.Served.FROM_THE_LOG).error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
        assertThat(partition.isCorrupt()).isTrue();
    }

    @Test
    void aHoleIsFoundWithoutAReader() throws IOException {
        start(List.of(1, 2), 2);

        new LogHoles().searchUntiered(List.of(partition));

        assertThat(partition.isCorrupt()).isTrue();
    }

    @Test
    void theOnlyReplicaServesItsRemainingRecords() throws IOException {
        start(List.of(1), 2);

        new LogHoles().searchUntiered(List.of(partition));

        assertThat(read(2, null, ReadVerdict.Served.FROM_THE_LOG).error()).isEqualTo(Errors.NONE);
        assertThat(partition.isCorrupt()).isFalse();
    }

    @Test
    void aLostStartDoesNotCountAsCommitted() throws IOException {
        start(List.of(1, 2), 0);

        assertThat(partition.leader().highWatermark()).isZero();
    }

    @Test
    void aLeaderThatFindsAHoleLooksForASuccessorBeforeAFollowerSkipsIt() throws IOException {
        start(List.of(1, 2), 2);
        controller.fence(2, true);
        controller.confirmIsr("t");
        partition.topic(controller.image().topic("t").orElseThrow());
        partition.markLeading();

        assertThat(read(2, FOLLOWER, ReadVerdict.Served.FROM_THE_LOG).error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
        partition.markLeading();
        assertThat(read(2, FOLLOWER, ReadVerdict.Served.FROM_THE_LOG).error()).isEqualTo(Errors.NONE);
    }

    @Test
    void anEligibleFollowerWithANewLogHasLostItsDirectory() throws IOException {
        minInSync = 2;
        start(List.of(1, 2), 2);
        controller.fence(1, true);
        partition.topic(controller.image().topic("t").orElseThrow());
        partition
                .follower()
                .step(new FollowerEvent.Followed(2, partition.image().leaderEpoch()), 0);
        assertThat(partition.isEligibleWithoutLog()).isFalse();

        partition.markNewLog();

        assertThat(partition.isEligibleWithoutLog()).isTrue();
    }

    /** A follower deletes its records below the start that a response names. */
    @Test
    void aLeaderThatIsAloneInSyncDoesNotPassOnALostStart() throws IOException {
        start(List.of(1, 2), 0);
        controller.fence(2, true);
        controller.confirmIsr("t");
        partition.topic(controller.image().topic("t").orElseThrow());
        assertThat(partition.image().isr()).containsExactly(1);

        assertThat(read(5, FOLLOWER, ReadVerdict.Served.FROM_THE_LOG).logStartOffset())
                .isZero();
        assertThat(read(0, FOLLOWER, new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE))
                        .logStartOffset())
                .as("an empty follower copies what is left")
                .isOne();
    }

    /** The follower would join the ISR without the records, and later make the eligible replica delete them. */
    @Test
    void noFollowerCopiesALostStartWhileAnotherReplicaIsEligible() throws IOException {
        minInSync = 2;
        start(List.of(1, 2), 0);
        controller.fence(2, true);
        partition.topic(controller.image().topic("t").orElseThrow());
        assertThat(partition.image().elr()).containsExactly(2);

        assertThat(partition.coverage().isLeftToOthers(0, true)).isTrue();
    }

    /** Consumers would skip the records, and the backup would drop them. */
    @Test
    void clientsSeeNoLostStartWhileAFollowerCatchesUp() throws IOException {
        start(List.of(1, 2), 0);
        controller.fence(2, true);
        controller.confirmIsr("t");
        partition.topic(controller.image().topic("t").orElseThrow());
        assertThat(partition.startOffset()).isOne();

        ReplicaSet replicas = new ReplicaSet(1, 1, List.of(1, 2), List.of(1), 1, Map.of(1, 1L, 2, 2L));
        partition.leader().step(new LeaderEvent.Elected<>(replicas, 5, 5), 0);

        assertThat(partition.startOffset()).isZero();
        assertThat(partition.coverage().isLeftToOthers(0, false)).isTrue();
        assertThat(partition.coverage().isLeftToOthers(0, true)).isFalse();
    }

    /** After a crash of all nodes, no follower is eligible, although one may have all records. */
    @Test
    void aFollowerRestartsAtALostStartOnlyIfNoOtherReplicaCanHaveTheRecords() throws IOException {
        start(List.of(1, 2, 3), 0);
        assertThat(partition.coverage().mustYield()).isTrue();
        partition.markLeading();

        assertThat(partition.coverage().delaysRestartOf(2)).isTrue();
        assertThat(partition.coverage().delaysRestartOf(2)).isTrue();
        assertThat(partition.coverage().delaysRestartOf(3)).isFalse();
        assertThat(partition.coverage().delaysRestartOf(2)).isFalse();
    }

    private void start(List<Integer> replicas, long removed) throws IOException {
        replicas.forEach(node -> controller.join(node, Uuid.randomUuid()));
        TopicImage topic = controller.createTopic("t", replicas, minInSync);
        PartitionKey key = PartitionKey.of(topic, 0);
        open();
        PartitionLog log = shard.create(key.topicPartition(), key.topicId(), CONFIG, 0);
        for (int offset = 0; offset < 5; offset++) {
            MemoryRecords records =
                    MemoryRecords.withRecords(offset, Compression.NONE, 0, new SimpleRecord(new byte[10]));
            ByteBuffer batch = ByteBuffer.allocateDirect(records.sizeInBytes())
                    .put(records.buffer())
                    .flip();
            assertThat(log.append(batch, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                    .isInstanceOf(AppendResult.Appended.class);
            SyncTicket ticket = shard.endTurn(0).ticket();
            ticket.sync();
            shard.onSynced(ticket);
        }
        shard.close();
        Files.delete(directory.resolve("t-0").resolve(SegmentFiles.name(removed, SegmentFiles.LOG)));
        open();
        log = shard.partition(key.topicPartition()).orElseThrow();
        assertThat(log.isInOrderAt(4)).as("loads the log").isTrue();
        partition = new HostedPartition(key, log, topic, 1, 30_000, false);
    }

    private void open() {
        shard = ShardLog.open(
                LogDirectories.open(new RealDisk(), List.of(directory)),
                ShardLogConfig.of(0),
                found -> true,
                CONFIG,
                0);
    }

    private Read.Result read(long offset, Read.@Nullable Follower follower, ReadVerdict verdict) {
        List<Read.Part> parts = List.of(new Read.Part(partition.key(), offset, 1000, -1, -1));
        Read read = new Read(
                Isolation.LOG_END, 0, new ReadGate(1), new ByteBudget(1000), parts, follower, false, false, false);
        Read.Result result = new PartitionReader(shard, any -> 0, false, new ReplicaWindows(1, 30_000))
                .read(
                        read,
                        new Authority(new Standing(ClusterImage.empty(""), Lease.HELD)),
                        new HostedPartition[] {partition},
                        new ReadVerdict[] {verdict},
                        new BitSet(),
                        RemoteReads.Downloads.NONE)
                .results()
                .getFirst();
        result.records().release();
        return result;
    }
}
