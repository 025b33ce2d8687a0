// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.support.TestOptions;
import java.nio.ByteBuffer;
import java.util.Random;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class BoundedRecordsTest {

    private static final int LIMIT = 1_000;

    private final Random random = new Random(TestOptions.seed());

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void returnsKafkasRecordsAndStandInsForLargeOnes(CompressionType codec) {
        MemoryRecords batch = batch(codec, 200);
        if (codec.id % 2 == 0) {
            batch.batches().iterator().next().setMaxTimestamp(TimestampType.LOG_APPEND_TIME, 77);
        }

        try (BoundedRecords records = open(batch.buffer())) {
            for (Record stored : batch.records()) {
                assertThat(records.hasNext()).isTrue();
                Record record = records.next();
                assertThat(records.isTooLarge())
                        .isEqualTo(stored.sizeInBytes() > LIMIT + ByteUtils.sizeOfVarint(LIMIT));
                if (records.isTooLarge()) {
                    assertThat(record.offset()).isEqualTo(stored.offset());
                    assertThat(record.timestamp()).isEqualTo(stored.timestamp());
                    assertThat(record.key()).isEqualTo(stored.keySize() > LIMIT ? null : stored.key());
                    assertThat(record.valueSize()).isZero();
                } else {
                    assertThat(record).isEqualTo(stored);
                }
            }
            assertThat(records.hasNext()).isFalse();
        }
    }

    @Test
    void damagedRecordsFailOnlyWithKafkasExceptions() {
        int failures = 0;
        for (int i = 0; i < 3_000; i++) {
            ByteBuffer bytes = batch(CompressionType.NONE, 3).buffer();
            int at = BatchLayout.HEADER_BYTES + random.nextInt(Math.min(16, bytes.limit() - BatchLayout.HEADER_BYTES));
            bytes.put(at, (byte) random.nextInt());

            Throwable failure = catchThrowable(() -> {
                try (BoundedRecords records = open(bytes)) {
                    while (records.hasNext()) {
                        assertThat(records.next().sizeInBytes()).isLessThan(2 * LIMIT);
                    }
                }
            });

            if (failure != null) {
                assertThat(failure).isInstanceOf(KafkaException.class);
                failures++;
            }
        }
        assertThat(failures).isPositive();
    }

    private static BoundedRecords open(ByteBuffer batch) {
        return new BoundedRecords(new RecordBatchView().at(batch, 0), BufferSupplier.create(), LIMIT);
    }

    private MemoryRecords batch(CompressionType codec, int count) {
        SimpleRecord[] records = new SimpleRecord[count];
        for (int i = 0; i < count; i++) {
            Header[] headers = {new RecordHeader("name", bytes())};
            records[i] = new SimpleRecord(random.nextInt(1_000_000), bytes(), bytes(), headers);
        }
        return MemoryRecords.withRecords(500L, Compression.of(codec).build(), records);
    }

    private byte[] bytes() {
        if (random.nextInt(5) == 0) {
            return null;
        }
        byte[] bytes = new byte[random.nextInt(random.nextInt(4) == 0 ? 3 * LIMIT : 20)];
        random.nextBytes(bytes);
        return bytes;
    }
}
