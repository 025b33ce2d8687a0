// SPDX-License-Identifier: Apache-2.0
package io.tailrace.microbenchmarks;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Batches as producers send them. */
final class RecordBatches {

    static final long TIMESTAMP = 1_700_000_000_000L;
    private static final int SEED = 7;

    private RecordBatches() {}

    /** Records with the keys {@code k0}, {@code k1}, … and values of letters, off the heap as they come from a socket. */
    static ByteBuffer of(int records, int valueBytes) {
        Random random = new Random(SEED);
        SimpleRecord[] all = new SimpleRecord[records];
        for (int i = 0; i < records; i++) {
            byte[] value = new byte[valueBytes];
            for (int at = 0; at < valueBytes; at++) {
                value[at] = (byte) ('a' + random.nextInt(26));
            }
            all[i] = new SimpleRecord(TIMESTAMP + i, key(i).getBytes(StandardCharsets.UTF_8), value);
        }
        ByteBuffer batch = MemoryRecords.withRecords(Compression.NONE, all).buffer();
        return ByteBuffer.allocateDirect(batch.remaining()).put(batch).flip();
    }

    static String key(int number) {
        return "k" + number;
    }
}
