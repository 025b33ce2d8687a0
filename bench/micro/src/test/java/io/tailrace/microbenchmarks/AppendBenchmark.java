// SPDX-License-Identifier: Apache-2.0
package io.tailrace.microbenchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** A batch of 16 records of 1 KiB: checked, numbered, written, and synced if the topic is. */
@State(Scope.Thread)
public class AppendBenchmark {

    @Param({"false", "true"})
    public boolean synced;

    private ByteBuffer batch;
    private LogOnDisk log;

    @Setup(Level.Iteration)
    public void open() throws IOException {
        batch = RecordBatches.of(16, 1024);
        log = new LogOnDisk(synced);
    }

    @TearDown(Level.Iteration)
    public void close() throws IOException {
        log.close();
    }

    @Benchmark
    public long append() {
        return log.append(batch);
    }
}
