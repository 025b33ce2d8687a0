// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.AppendResult;
import io.tailrace.log.Batches;
import io.tailrace.log.LogConfig;
import io.tailrace.log.Logs;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.TopicSettings;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.protocol.record.BatchLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Rot in the files of a real log on a simulated disk. */
class LogScrubTest {

    private static final Path FILES = Path.of("/data/t-0");

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, Path.of("/data"), LogConfig.DEFAULT);
    private WrittenEnd end = WrittenEnd.UNKNOWN;

    private PartitionLog log(int segmentBytes, int batches, int recordBytes) {
        LogConfig config = LogConfig.from(Map.of(TopicSettings.INTERNAL_SEGMENT_BYTES, Integer.toString(segmentBytes)));
        PartitionLog log = shard.create(new TopicPartition("t", 0), new Uuid(1, 2), config, 0);
        for (int i = 0; i < batches; i++) {
            assertThat(Logs.append(log, Batches.of(i, "v".repeat(recordBytes))))
                    .isInstanceOf(AppendResult.Appended.class);
            Logs.commit(shard);
        }
        end = log.writtenEnd();
        shard.close(); // all is in its segment
        return log;
    }

    private Optional<Damage> scrub() {
        try (LogScrub scrub = new LogScrub(disk, FILES, end)) {
            while (!scrub.step()) {
                continue;
            }
            return scrub.damage();
        }
    }

    private long[] segments() {
        return new SegmentListing(disk, FILES).offsets(SegmentFiles.LOG);
    }

    private static Path file(long segment) {
        return FILES.resolve(SegmentFiles.name(segment, SegmentFiles.LOG));
    }

    @Test
    void aSoundLogIsSound() {
        PartitionLog unused = log(250, 20, 10);

        assertThat(segments()).hasSizeGreaterThan(3);
        assertThat(scrub()).isEmpty();
    }

    @Test
    void everyFlippedBitIsFound() {
        PartitionLog unused = log(250, 10, 10);
        long[] segments = segments();
        assertThat(segments).hasSizeGreaterThan(3);

        for (int i = 0; i < segments.length; i++) {
            for (long bit = 0; bit < disk.size(file(segments[i])) * 8; bit++) {
                disk.flipBit(file(segments[i]), bit);
                assertThat(scrub()).as("segment %d bit %d", segments[i], bit).isPresent();
                disk.flipBit(file(segments[i]), bit);
            }
        }
        assertThat(scrub()).isEmpty();
    }

    @Test
    void batchesLargerThanAChunkAreReadThroughAndDamageIsReportedByBatch() {
        PartitionLog unused = log(1_000_000, 6, 700_000);
        long[] segments = segments();
        assertThat(scrub()).isEmpty();

        disk.flipBit(file(segments[1]), 8L * 600_000);

        assertThat(scrub()).hasValueSatisfying(damage -> {
            assertThat(damage.segment()).isEqualTo(segments[1]);
            assertThat(damage.position()).isZero();
        });
        assertThat(LogScrub.isSame(scrub(), scrub())).isTrue();
    }

    @Test
    void bytesBeyondTheWrittenEndAreNoDamage() {
        PartitionLog unused = log(1_000, 3, 10);

        append(new byte[500]);

        assertThat(scrub()).isEmpty();
    }

    @Test
    void damageInTheActiveSegmentStaysTheSameWhileItGrows() {
        PartitionLog unused = log(1_000, 3, 10);
        disk.flipBit(file(0), 8 * 3);
        Optional<Damage> first = scrub();

        append(new byte[100]);
        end = new WrittenEnd(end.offset() + 1, end.epoch());

        assertThat(LogScrub.isSame(first, scrub())).isTrue();
    }

    private void append(byte[] bytes) {
        try (var file = disk.open(file(0), Disk.OpenMode.WRITE)) {
            file.write(ByteBuffer.wrap(bytes), file.size());
        }
    }

    @Test
    void theActiveSegmentIsLeftAloneIfItsEndIsUnknown() {
        PartitionLog unused = log(250, 10, 10);
        end = WrittenEnd.UNKNOWN;
        long[] segments = segments();

        disk.flipBit(file(segments[segments.length - 1]), 8 * 40);

        assertThat(scrub()).isEmpty();
    }

    @Test
    void aFileThatIsGoneIsNoDamage() {
        PartitionLog unused = log(250, 10, 10);
        try (LogScrub scrub = new LogScrub(disk, FILES, end)) {
            disk.delete(file(segments()[1]));
            while (!scrub.step()) {
                continue;
            }
            assertThat(scrub.damage()).isEmpty();
        }
    }

    @Test
    void aLengthThatSwallowsTheRestCostsNoMemory() {
        PartitionLog unused = log(250, 10, 10);
        // The highest bit but the sign: a batch of a gigabyte.
        disk.flipBit(file(segments()[0]), 8L * BatchLayout.LENGTH + 1);

        assertThat(scrub())
                .hasValueSatisfying(damage -> assertThat(damage.what()).contains("torn"));
    }
}
