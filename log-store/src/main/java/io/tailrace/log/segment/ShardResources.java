// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;

/** The open files and scratch buffers of a shard. Its logs can share them because they run on one thread. */
public final class ShardResources {

    private static final int INITIAL_GATHER = 64;

    private final OpenFiles files;
    private final FileRoom room;
    private final IndexPage indexPage = new IndexPage();
    private final BatchCursor cursor = new BatchCursor();
    private final RecordBatchView view = new RecordBatchView();
    private ByteBuffer[] gather = new ByteBuffer[INITIAL_GATHER];
    private ByteBuffer zeros = ByteBuffer.allocateDirect(0);

    public ShardResources(OpenFiles files, FileRoom room) {
        this.files = files;
        this.room = room;
    }

    public OpenFiles files() {
        return files;
    }

    public Disk disk() {
        return files.disk();
    }

    IndexPage indexPage() {
        return indexPage;
    }

    BatchCursor cursor() {
        return cursor;
    }

    /**
     * Returns the batch view that all logs of the shard share. While iterating with it, do not call other code that
     * uses it.
     */
    public RecordBatchView view() {
        return view;
    }

    FileRoom room() {
        return room;
    }

    /** Returns a shared buffer of {@code count} zeros, for one write. The maximum is {@link FileRoom#largestBytes}. */
    ByteBuffer zeros(int count) {
        if (zeros.capacity() < count) {
            zeros = ByteBuffer.allocateDirect(room.largestBytes());
        }
        return zeros.clear().limit(count);
    }

    /** Returns a shared array for at least {@code count} buffers. The caller fills and clears it. */
    public ByteBuffer[] gather(int count) {
        if (gather.length < count) {
            gather = new ByteBuffer[Math.max(count, gather.length * 2)];
        }
        return gather;
    }
}
