// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.net.RequestFrame;
import io.tailrace.client.internal.produce.PartitionQueue.Batch;
import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import io.tailrace.support.TestOptions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class BatchEncoderTest {

    private static final long SEED = TestOptions.seed();
    private static final Identity PRODUCER = new Identity(7, (short) 3);
    private static final List<String> HEADER_KEYS = List.of("", "trace", "größe", "😀");

    private final Random random = new Random(SEED);

    @Test
    void writesTheSameBytesAsKafkasBuilder() {
        for (int round = 0; round < 100; round++) {
            List<Outgoing> records =
                    Stream.generate(this::record).limit(1 + random.nextInt(100)).toList();
            int sequence = random.nextInt(Integer.MAX_VALUE);
            boolean isTransactional = random.nextBoolean();
            MemoryRecords expected = MemoryRecords.withRecords(
                    RecordBatch.CURRENT_MAGIC_VALUE,
                    0,
                    Compression.NONE,
                    TimestampType.CREATE_TIME,
                    PRODUCER.producerId(),
                    PRODUCER.epoch(),
                    sequence,
                    RecordBatch.NO_PARTITION_LEADER_EPOCH,
                    isTransactional,
                    records.stream()
                            .map(it -> new SimpleRecord(it.timestampMs, it.key, it.value, it.headers))
                            .toArray(SimpleRecord[]::new));
            assertThat(encode(new Batch(PRODUCER, sequence, 0, records), isTransactional))
                    .as("seed %d, round %d", SEED, round)
                    .isEqualTo(expected.buffer());
        }
    }

    @Test
    void replacesAnUnpairedSurrogateInAHeaderKey() {
        Header[] headers = {new RecordHeader("a\ud83d", new byte[1])};
        Batch batch = new Batch(PRODUCER, 0, 0, List.of(new Outgoing("t", null, 0, null, null, headers)));
        assertThat(MemoryRecords.readableRecords(encode(batch, false)).records())
                .extracting(record -> record.headers()[0].key())
                .containsExactly("a?");
    }

    /** Encodes the batch in the middle of a frame, and returns its bytes. */
    private static ByteBuffer encode(Batch batch, boolean isTransactional) {
        var records = (RequestFrame.Records) BatchEncoder.encode(batch, Compression.NONE, isTransactional);
        ByteBuffer frame = ByteBuffer.allocate(records.sizeInBytes() + 20).position(10);
        records.writeTo(frame);
        return frame.slice(10, frame.position() - 10);
    }

    private Outgoing record() {
        Header[] headers = Stream.generate(
                        () -> new RecordHeader(HEADER_KEYS.get(random.nextInt(HEADER_KEYS.size())), bytes()))
                .limit(random.nextInt(3))
                .toArray(Header[]::new);
        return new Outgoing("t", null, random.nextLong(1L << random.nextInt(62)), bytes(), bytes(), headers);
    }

    private byte @Nullable [] bytes() {
        byte[] bytes = new byte[random.nextInt(1 << random.nextInt(15))];
        random.nextBytes(bytes);
        return random.nextInt(5) == 0 ? null : bytes;
    }
}
