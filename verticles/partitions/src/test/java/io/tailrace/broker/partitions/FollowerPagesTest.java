// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static io.tailrace.broker.partitions.FollowerPages.KEPT_BYTES;
import static io.tailrace.broker.partitions.FollowerPages.STEP_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.controller.TestController;
import io.tailrace.broker.partitions.sync.LinuxCalls;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.AppendResult;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.SyncTicket;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.producer.TransactionTerms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowerPagesTest {

    private static final int VALUE_BYTES = 500_000;
    private static final int BATCHES = 32;

    private record Range(long start, long end) {}

    @TempDir
    private Path directory;

    private final List<Range> released = new ArrayList<>();
    private final FollowerPages.Cache recorder =
            (file, position, bytes) -> released.add(new Range(position, position + bytes));

    @Test
    void releasesAllButTheNewestRecordsWithFewCalls() {
        long size = copy(new FollowerPages(recorder, false), Map.of());

        long end = 0;
        for (Range range : released) {
            assertThat(range.start()).isLessThanOrEqualTo(end);
            end = range.end();
        }
        assertThat(size - end).isBetween((long) KEPT_BYTES, KEPT_BYTES + 2L * STEP_BYTES);
        assertThat(released).hasSizeLessThan((int) (size / STEP_BYTES));
    }

    @Test
    void keepsAllPagesIfConsumersReadFromFollowers() {
        copy(new FollowerPages(recorder, true), Map.of());

        assertThat(released).isEmpty();
    }

    @Test
    void keepsAllPagesOfACompactedTopic() {
        copy(new FollowerPages(recorder, false), Map.of("cleanup.policy", "compact"));

        assertThat(released).isEmpty();
    }

    @Test
    void skipsALogThatWentOfflineAfterTheWrite() {
        FollowerPages pages = new FollowerPages(recorder, false);
        copy(new FollowerPages(recorder, true), Map.of(), (shard, partition) -> {
            partition.copied(STEP_BYTES);
            shard.delete(partition.log().topicPartition());
            assertThat(partition.log().isOnline()).isFalse();
            pages.written(partition);
        });

        assertThat(released).isEmpty();
    }

    @Test
    void theRealKernelForgetsOldPagesAndKeepsTheirRecords() throws IOException {
        assumeTrue(LinuxCalls.isSupported());
        assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(directory).type()));

        long size = copy(new FollowerPages(LinuxCalls.link().orElseThrow()::release, false), Map.of());

        try (FileChannel file = FileChannel.open(directory.resolve("copied-0/00000000000000000000.log"))) {
            assertThat(file.map(MapMode.READ_ONLY, 0, VALUE_BYTES).isLoaded()).isFalse();
            assertThat(MemoryRecords.readableRecords(file.map(MapMode.READ_ONLY, 0, size))
                            .batches())
                    .hasSize(BATCHES)
                    .allMatch(batch -> batch.isValid());
        }
    }

    private long copy(FollowerPages pages, Map<String, String> settings) {
        return copy(pages, settings, (shard, partition) -> {});
    }

    /** Copies and syncs batches as a follower does; returns the size of the log. */
    private long copy(
            FollowerPages pages, Map<String, String> settings, BiConsumer<ShardLog, HostedPartition> afterwards) {
        TestController controller = new TestController();
        controller.join(1, Uuid.randomUuid());
        TopicImage topic = controller.createTopic("copied", List.of(1), 1);
        PartitionKey key = PartitionKey.of(topic, 0);
        LogDirectories directories = LogDirectories.open(new RealDisk(), List.of(directory));
        try (ShardLog shard = ShardLog.open(directories, ShardLogConfig.of(0), found -> true, LogConfig.DEFAULT, 0)) {
            PartitionLog log =
                    shard.create(new TopicPartition(key.topic(), 0), key.topicId(), LogConfig.from(settings), 0);
            HostedPartition partition = new HostedPartition(key, log, topic, 1, 30_000, false);
            for (int offset = 0; offset < BATCHES; offset++) {
                ByteBuffer batch = MemoryRecords.withRecords(
                                offset, Compression.NONE, 0, new SimpleRecord(new byte[1], new byte[VALUE_BYTES]))
                        .buffer();
                partition.copied(batch.remaining());
                assertThat(log.append(batch, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                        .isInstanceOf(AppendResult.Appended.class);
                SyncTicket ticket = shard.endTurn(0).ticket();
                pages.written(partition);
                ticket.sync();
                shard.onSynced(ticket);
            }
            long size = log.sizeBytes();
            afterwards.accept(shard, partition);
            return size;
        }
    }
}
