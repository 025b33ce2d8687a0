// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.DecryptedRange;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore loses only the batches that touch a damaged frame of an object. */
final class PartialRestoreTest {

    private static final int CONTENT_BYTES = DecryptedRange.FRAME_CONTENT_BYTES;
    private static final int FRAME_BYTES = CONTENT_BYTES + 16;
    private static final ObjectId OBJECT = new ObjectId(1, 1);

    private final FaultyStore store = new FaultyStore(new Random(0), name -> {});
    private final List<MissingRange> missing = new ArrayList<>();

    @Test
    @Tag("cluster")
    void savesEveryBatchOutsideTheDamagedFrames() throws IOException {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed * 7919L);
            List<MemoryRecords> batches = LongStream.range(0, 60)
                    .mapToObj(offset -> MemoryRecords.withRecords(
                            offset, Compression.NONE, 0, new SimpleRecord(0, value(random, offset))))
                    .toList();
            BackupFolder folder = new BackupFolder(store, "seed" + seed, ModelCluster.KEY);
            PartitionCopy copy = upload(folder, batches);
            BitSet damaged = damage(folder, random);

            List<Long> expected = new ArrayList<>();
            int position = 0;
            for (int offset = 0; offset < batches.size(); offset++) {
                int end = position + batches.get(offset).sizeInBytes();
                if (damaged.get(position / CONTENT_BYTES, (end - 1) / CONTENT_BYTES + 1)
                        .isEmpty()) {
                    expected.add((long) offset);
                }
                position = end;
            }
            List<Long> saved = new ArrayList<>();
            missing.clear();
            RestoredBatches.read(folder, copy, List.of(), missing::add, read -> MemoryRecords.readableRecords(read)
                    .records()
                    .forEach(it -> saved.add(it.offset())));

            assertThat(saved).as("seed %d", seed).isEqualTo(expected);
            missing.forEach(range -> LongStream.range(range.from(), range.to()).forEach(saved::add));
            assertThat(saved.stream().sorted().toList())
                    .isEqualTo(LongStream.range(0, 60).boxed().toList());
        }
    }

    /** Some values contain a batch with a plausible offset, as those of a topic that archives another one do. */
    private static byte[] value(Random random, long offset) {
        byte[] value = new byte[200 + random.nextInt(random.nextInt(10) == 0 ? 40_000 : 4_000)];
        random.nextBytes(value);
        if (random.nextInt(4) == 0) {
            ByteBuffer inner = MemoryRecords.withRecords(offset, Compression.NONE, 0, new SimpleRecord(0, new byte[1]))
                    .buffer();
            inner.get(value, random.nextInt(value.length - 100), inner.remaining());
        }
        return value;
    }

    @Test
    void aTransactionThatIsOpenBeforeAGapIsNotCommittedByALaterMarker() throws IOException {
        SimpleRecord large = new SimpleRecord(0, new byte[CONTENT_BYTES]);
        List<MemoryRecords> batches = List.of(
                MemoryRecords.withTransactionalRecords(
                        0, Compression.NONE, 7, (short) 0, 0, 0, new SimpleRecord(0, new byte[1])),
                MemoryRecords.withRecords(1, Compression.NONE, 0, large),
                marker(2, ControlRecordType.ABORT),
                MemoryRecords.withRecords(3, Compression.NONE, 0, large),
                marker(4, ControlRecordType.COMMIT));
        BackupFolder folder = new BackupFolder(store, "transactions", ModelCluster.KEY);
        PartitionCopy copy = upload(folder, batches);
        store.objects.get(name(folder))[FRAME_BYTES + 1] ^= 1;

        List<String> markers = new ArrayList<>();
        RestoredBatches.read(folder, copy, List.of(), missing::add, read -> MemoryRecords.readableRecords(read)
                .batches()
                .forEach(batch -> {
                    if (batch.isControlBatch()) {
                        markers.add(batch.baseOffset() + " "
                                + ControlRecordType.parse(
                                        batch.iterator().next().key()));
                    }
                }));

        assertThat(markers).containsExactly("1 ABORT", "4 COMMIT");
        assertThat(missing).singleElement().asString().contains("offsets 1 to 3", "1 transactions");
    }

    /** Producer 7 has aborted one transaction and committed the next; 8 has aborted. Only the first marker was uploaded. */
    @Test
    void anAttachedTransactionWithoutItsMarkerKeepsItsOutcome() throws IOException {
        ByteBuffer log = ByteBuffer.allocate(1_000);
        Stream.of(transactional(0, 7), marker(1, ControlRecordType.ABORT), transactional(2, 7), transactional(3, 8))
                .forEach(batch -> log.put(batch.buffer()));
        var aborted = List.of(new Read.AbortedTransaction(7, 0), new Read.AbortedTransaction(8, 3));
        LeaderLogs attached = part -> new LeaderLogs.Fetched(Errors.NONE, log.flip(), 4, aborted);
        BackupFolder folder = new BackupFolder(store, "attached", ModelCluster.KEY);
        PartitionKey key = new PartitionKey(Uuid.ONE_UUID, "topic", 0);
        var request =
                new BackupCall.UploadRanges("attached", 0, 1, List.of(new BackupCall.Wanted(key, 0, 0, -1, 4, "", 0)));
        List<Extent> extents = new ExtentCopier(folder, attached, new Random(0), () -> true, 1 << 20)
                .copy(request)
                .ranges()
                .getFirst()
                .extents();

        List<String> markers = new ArrayList<>();
        PartitionCopy copy = PartitionCopy.empty(key, 0, 0).continued(extents, 0, 0, 0);
        RestoredBatches.read(folder, copy, read -> MemoryRecords.readableRecords(read)
                .batches()
                .forEach(batch -> {
                    if (batch.isControlBatch()) {
                        markers.add(batch.producerId() + " "
                                + ControlRecordType.parse(
                                        batch.iterator().next().key()));
                    }
                }));

        assertThat(markers).containsExactly("7 ABORT", "7 COMMIT", "8 ABORT");
    }

    private static MemoryRecords transactional(long offset, long producerId) {
        return MemoryRecords.withTransactionalRecords(
                offset, Compression.NONE, producerId, (short) 0, 0, 0, new SimpleRecord(0, new byte[1]));
    }

    private static MemoryRecords marker(long offset, ControlRecordType type) {
        return MemoryRecords.withEndTransactionMarker(offset, 0, 0, 7, (short) 0, new EndTransactionMarker(type, 0));
    }

    private static String name(BackupFolder folder) {
        return folder.name() + "/data/" + OBJECT.leaf();
    }

    private static PartitionCopy upload(BackupFolder folder, List<MemoryRecords> batches) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (MemoryRecords batch : batches) {
            byte[] bytes = new byte[batch.sizeInBytes()];
            batch.buffer().get(bytes);
            content.writeBytes(bytes);
        }
        folder.write(BackupFolder.DATA, OBJECT.leaf(), content.toByteArray());
        return PartitionCopy.empty(new PartitionKey(Uuid.ONE_UUID, "topic", 0), 0, 0)
                .continued(List.of(new Extent(OBJECT, 0, content.size(), 0, batches.size(), 0)), 0, 0, 0);
    }

    /** Returns the frames that are unreadable now. */
    private BitSet damage(BackupFolder folder, Random random) {
        byte[] bytes = store.objects.get(name(folder));
        BitSet frames = new BitSet();
        for (int i = random.nextInt(3); i >= 0; i--) {
            int at = random.nextInt(bytes.length);
            bytes[at] ^= 1;
            frames.set(at / FRAME_BYTES);
        }
        if (random.nextInt(4) == 0) {
            int length = random.nextBoolean()
                    ? random.nextInt(bytes.length)
                    : random.nextInt(bytes.length) / FRAME_BYTES * FRAME_BYTES;
            store.objects.put(name(folder), Arrays.copyOf(bytes, length));
            frames.set(length / FRAME_BYTES, bytes.length / FRAME_BYTES + 1);
        }
        return frames;
    }
}
