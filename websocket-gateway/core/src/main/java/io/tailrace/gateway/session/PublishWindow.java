// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** Limits the unacknowledged records and bytes that a connection has published. */
public final class PublishWindow {

    /** A record is in memory as it was parsed, in a batch, and in a message to its leader. */
    private static final int COPIES = 3;

    private static final int RECORD_OVERHEAD_BYTES = 400;

    private final int maxRecords;
    private final long maxBytes;
    private int records;
    private long bytes;

    public PublishWindow(int maxRecords, long maxBytes) {
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
    }

    /** Returns the estimated heap of unacknowledged records with this total size. */
    public static long heapBytes(int records, long bytes) {
        return (long) RECORD_OVERHEAD_BYTES * records + COPIES * bytes;
    }

    public long heapBytes() {
        return heapBytes(records, bytes);
    }

    /** Admits a record if the window has room. An empty window admits a record of any size. */
    public boolean enter(long recordBytes) {
        if (records > 0 && (records >= maxRecords || bytes + recordBytes > maxBytes)) {
            return false;
        }
        records++;
        bytes += recordBytes;
        return true;
    }

    /** Counts a record even if the window is full. It is for records that an earlier connection admitted. */
    void force(long recordBytes) {
        records++;
        bytes += recordBytes;
    }

    /** Removes an acknowledged record. */
    public void leave(long recordBytes) {
        records--;
        bytes -= recordBytes;
    }
}
