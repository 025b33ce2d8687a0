// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.SharedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Writes real objects for tests. */
final class Uploads {

    private Uploads() {}

    /** Uploads an object with one record, which continues {@code log}. The record passes through the file {@code segment}. */
    static RemoteChange.Add oneRecord(
            ClusterFolder folder, LogFolder logFolder, RemoteLog log, int valueBytes, Path segment) throws IOException {
        byte[] value = new byte[valueBytes];
        new Random(valueBytes).nextBytes(value);
        long from = log.endOffset();
        ByteBuffer batch = MemoryRecords.withRecords(from, Compression.NONE, 4, new SimpleRecord(100, value))
                .buffer();
        int bytes = batch.remaining();
        SharedFile file = new SharedFile(new RealDisk().open(segment, Disk.OpenMode.TRUNCATE));
        file.file().write(batch, 0);
        var records = new LogRead.Records(List.of(new LogSlice.OfFile(file, 0, bytes)), bytes, from, from + 1);
        var read = new ReadForUpload.Reply(Errors.NONE, records, List.of(), new TreeMap<>(Map.of(from, 4)));
        RemoteChange.Add add = new ObjectWriter(folder, logFolder, nanos -> {}).write(log, read, 4, from, 0);
        records.release();
        return add;
    }
}
