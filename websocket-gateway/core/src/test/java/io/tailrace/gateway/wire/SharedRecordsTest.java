// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.protocol.record.RecordBatchView;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SharedRecordsTest {

    private static final List<AcquiredRecords> ACQUIRED = List.of(range(2, 4, 1), range(7, 9, 2));

    private static AcquiredRecords range(long first, long last, int deliveries) {
        return new AcquiredRecords().setFirstOffset(first).setLastOffset(last).setDeliveryCount((short) deliveries);
    }

    private static MemoryRecords batch(String compression, long... offsets) {
        MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1_024), Compression.of(compression).build(), TimestampType.CREATE_TIME, 0);
        for (long offset : offsets) {
            builder.appendWithOffset(offset, 0, null, new byte[] {'x'});
        }
        return builder.build();
    }

    private static List<String> offsetsAndDeliveries(SharedRecords piece) {
        return new JsonArray(piece.json())
                .stream()
                        .map(JsonObject.class::cast)
                        .map(it -> it.getJsonObject("record").getValue("offset") + "/" + it.getValue("deliveries"))
                        .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "zstd"})
    void hasOnlyTheAcquiredRecordsOfACompactedBatch(String compression) {
        MemoryRecords batch = batch(compression, 0, 1, 2, 3, 5, 6, 8, 9, 10);

        SharedRecords whole = SharedRecords.of(0, batch, ACQUIRED, 10, null);
        assertThat(offsetsAndDeliveries(whole)).containsExactly("2/1", "3/1", "8/2", "9/2");
        assertThat(whole.gaps()).containsExactly(4L, 7L);
        assertThat(whole.rest()).isEmpty();

        SharedRecords first = SharedRecords.of(0, batch, ACQUIRED, 2, null);
        assertThat(offsetsAndDeliveries(first)).containsExactly("2/1", "3/1");
        assertThat(first.gaps()).isEmpty();
        assertThat(first.rest()).containsExactly(range(4, 4, 1), range(7, 9, 2));
    }

    @Test
    void malformedRecordsAreNoGaps() {
        MemoryRecords batch = batch("none", 0, 1, 2, 3);
        batch.buffer().put(DefaultRecordBatch.RECORD_BATCH_OVERHEAD, (byte) 1); // a length of -1
        RecordBatchView view = new RecordBatchView().at(batch.buffer(), 0);
        batch.buffer().putInt(DefaultRecordBatch.CRC_OFFSET, (int) view.computeCrc());

        assertThatThrownBy(() -> SharedRecords.of(0, batch, ACQUIRED, 10, null))
                .isInstanceOf(InvalidRecordException.class);
    }
}
