// SPDX-License-Identifier: Apache-2.0
package io.tailrace.microbenchmarks;

import io.tailrace.log.LogRead;
import io.tailrace.log.TimestampedOffset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Random;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Finds records in a log of 64,000; the bytes themselves go from file to socket, past this code. */
@State(Scope.Thread)
public class ReadBenchmark {

    private static final int BATCHES = 4_000;
    private static final int RECORDS = 16;
    private static final int FETCH_BYTES = 1 << 20;

    private final Random random = new Random(1);
    private LogOnDisk log;
    private long next;

    @Setup
    public void fill() throws IOException {
        log = new LogOnDisk(false);
        ByteBuffer batch = RecordBatches.of(RECORDS, 1024);
        for (int i = 0; i < BATCHES; i++) {
            log.append(batch);
        }
    }

    @TearDown
    public void close() throws IOException {
        log.close();
    }

    /** A consumer that reads on, 1 MiB at a time. */
    @Benchmark
    public long readOn() {
        next = read(next == log.log().logEndOffset() ? 0 : next);
        return next;
    }

    /** A consumer that begins anywhere: the index is asked. */
    @Benchmark
    public long readFromAnyOffset() {
        return read(random.nextInt(BATCHES * RECORDS));
    }

    @Benchmark
    public Optional<TimestampedOffset> findTimestamp() {
        return log.log().offsetForTimestamp(RecordBatches.TIMESTAMP + random.nextInt(RECORDS), Long.MAX_VALUE);
    }

    private long read(long offset) {
        if (log.log().read(offset, FETCH_BYTES, Long.MAX_VALUE, true) instanceof LogRead.Records found
                && !found.isEmpty()) {
            found.release();
            return found.endOffset();
        }
        throw new IllegalStateException("nothing at " + offset);
    }
}
