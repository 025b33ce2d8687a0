// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.api.Test;

final class RecordViewTest {

    private final Random random = new Random(1);

    private MemoryRecords batch() {
        TimestampType type = random.nextBoolean() ? TimestampType.CREATE_TIME : TimestampType.LOG_APPEND_TIME;
        MemoryRecordsBuilder builder =
                MemoryRecords.builder(ByteBuffer.allocate(1 << 14), Compression.NONE, type, 1000);
        long offset = 1000;
        for (int i = random.nextInt(20); i >= 0; i--) {
            offset += 1 + random.nextInt(100);
            builder.appendWithOffset(offset, random.nextLong(1L << 50), bytes(), bytes());
        }
        return builder.build();
    }

    private byte[] bytes() {
        byte[] bytes = new byte[random.nextInt(3) * random.nextInt(100)];
        random.nextBytes(bytes);
        return random.nextInt(5) == 0 ? null : bytes;
    }

    private static RecordView view(ByteBuffer bytes) {
        RecordBatchView batch = new RecordBatchView().over(bytes);
        assertThat(batch.next()).isTrue();
        return new RecordView(batch);
    }

    @Test
    void readsTheSameRecordsAsKafka() {
        for (int round = 0; round < 200; round++) {
            MemoryRecords batch = batch();
            RecordView view = view(batch.buffer());
            for (Record record : batch.records()) {
                assertThat(view.next()).isTrue();
                assertThat(view.offset()).isEqualTo(record.offset());
                assertThat(view.keyLength() < 0 ? null : batch.buffer().slice(view.keyPosition(), view.keyLength()))
                        .isEqualTo(record.key());
                assertThat(view.toRecord()).isEqualTo(record);
            }
            assertThat(view.next()).isFalse();
        }
    }

    @Test
    void staysWithinADamagedBatch() {
        int rejected = 0;
        for (int round = 0; round < 5_000; round++) {
            ByteBuffer bytes = batch().buffer();
            for (int i = 0; i < 5; i++) {
                bytes.put(random.nextInt(BatchLayout.RECORD_COUNT, bytes.limit()), (byte) random.nextInt());
            }
            try {
                for (RecordView view = view(bytes); view.next(); ) {
                    assertThat(view.keyPosition() + view.keyLength()).isLessThanOrEqualTo(bytes.limit());
                }
            } catch (InvalidRecordException expected) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }
}
