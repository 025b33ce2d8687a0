// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.CompressionType;
import org.junit.jupiter.api.Test;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyOutputStream;

class SnappyBlocksTest {

    @Test
    void returnsTheUnpackedSizeOfBlocks() throws IOException {
        byte[] zeros = new byte[100_000];

        assertThat(largest(Snappy.compress(zeros))).isEqualTo(100_000);
        assertThat(largest(stream(zeros, 32 * 1024))).isEqualTo(32 * 1024);
        assertThat(largest(Snappy.compress(new byte[0]))).isZero();
    }

    @Test
    void readsStreamsThatWerePutBehindEachOther() throws IOException {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.write(stream(new byte[10], 1024));
        both.write(stream(new byte[5_000], 8192));

        assertThat(largest(both.toByteArray())).isEqualTo(5_000);
    }

    @Test
    void looksAtNothingButSnappy() {
        assertThat(SnappyBlocks.largestBytes(batch(CompressionType.ZSTD, new byte[] {-1, -1, -1, -1, 7})))
                .isZero();
    }

    @Test
    void refusesABlockThatClaimsMoreThanItsBytesCanHold() {
        byte[] claimsTwoGigabytes = {-1, -1, -1, -1, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};

        assertThatThrownBy(() -> largest(claimsTwoGigabytes))
                .isInstanceOf(CorruptRecordException.class)
                .hasMessage("a Snappy block of 18 bytes claims to hold 2147483647");
    }

    @Test
    void whateverTheBytesAreNothingLargeIsBelieved() throws IOException {
        long seed = 5;
        Random random = new Random(seed);
        byte[] good = stream(new byte[3_000], 1024);
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = random.nextBoolean() ? good.clone() : new byte[random.nextInt(60)];
            for (int i = 0; i < bytes.length; i++) {
                if (bytes.length < 60 || random.nextInt(40) == 0) {
                    bytes[i] = (byte) random.nextInt();
                }
            }
            try {
                assertThat(largest(bytes)).as("seed %d, round %d", seed, round).isBetween(0, 22 * bytes.length);
            } catch (CorruptRecordException refused) {
                assertThat(refused).hasMessageStartingWith("a Snappy block of ");
            }
        }
    }

    private static byte[] stream(byte[] data, int blockBytes) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new SnappyOutputStream(compressed, blockBytes)) {
            out.write(data);
        }
        return compressed.toByteArray();
    }

    private static int largest(byte[] records) {
        return SnappyBlocks.largestBytes(batch(CompressionType.SNAPPY, records));
    }

    private static RecordBatchView batch(CompressionType codec, byte[] records) {
        ByteBuffer bytes = ByteBuffer.allocate(BatchLayout.HEADER_BYTES + records.length);
        bytes.putInt(BatchLayout.LENGTH, bytes.capacity() - BatchLayout.PREFIX_BYTES);
        bytes.putShort(BatchLayout.ATTRIBUTES, (short) codec.id);
        bytes.put(BatchLayout.HEADER_BYTES, records);
        return new RecordBatchView().at(bytes, 0);
    }
}
