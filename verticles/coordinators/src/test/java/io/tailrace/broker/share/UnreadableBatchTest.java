// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.share.DeadLetterRange;
import io.tailrace.cluster.share.RecordKeys;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** With {@code records.check.enable=false}, a log can hold a batch whose Snappy block claims two gigabytes. */
final class UnreadableBatchTest {

    private final DeadLetterRecords letters =
            new DeadLetterRecords(new ShareKey("g", new Uuid(1, 1), 0), "orders", true, 5);

    @Test
    void itsRecordsHaveNoKeys() {
        assertThat(SlicedBatches.keys(batch())).usingRecursiveComparison().isEqualTo(RecordKeys.NONE);
    }

    @Test
    void itsDeadLettersOnlyNameTheOrigin() {
        DeadLetterRecords.Letters created = letters.letters(read(batch()), List.of(new DeadLetterRange(1, 7, 5)), 100);

        assertThat(created.upTo()).isEqualTo(2);
        assertThat(created.records()).allMatch(letter -> letter.value() == null);
        ByteBuffer written = MemoryRecords.withRecords(
                        Compression.NONE, created.records().toArray(SimpleRecord[]::new))
                .buffer();
        assertThat(letters.offsetsIn(new RecordBatchView().at(written, 0))).containsOnly("1", "2");
    }

    @Test
    void itHoldsNoDeadLetters() {
        assertThat(letters.offsetsIn(new RecordBatchView().at(batch(), 0))).isEmpty();
    }

    @Test
    void aBatchThatDamageHasTurnedIntoAMarkerIsReadAgainWithACheck() {
        ByteBuffer batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]))
                .buffer();
        assertThat(BatchFinder.hasGap(BatchFinder.find(read(batch), 0, Long.MAX_VALUE), 0))
                .isFalse();

        batch.putShort(BatchLayout.ATTRIBUTES, (short) 0x20);
        assertThat(BatchFinder.hasGap(BatchFinder.find(read(batch), 0, Long.MAX_VALUE), 0))
                .isTrue();
    }

    private static ByteBuffer batch() {
        SimpleRecord record = new SimpleRecord(new byte[] {1}, new byte[] {2});
        return MemoryRecords.withRecords(Compression.snappy().build(), record, record, record)
                .buffer()
                .put(BatchLayout.HEADER_BYTES, HexFormat.of().parseHex("f0ffffff070061"));
    }

    private static Read.Result read(ByteBuffer batch) {
        var records = new LogRead.Records(List.of(new LogSlice.OfMemory(batch, () -> {})), batch.remaining(), 0, 3);
        return new Read.Result(Errors.NONE, records, 3, 3, 0, null, null);
    }
}
