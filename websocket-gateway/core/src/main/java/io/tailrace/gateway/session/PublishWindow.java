// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** Limits the unacknowledged records and bytes that a connection has published. */
public final class PublishWindow {

    private final int maxRecords;
    private final long maxBytes;
    private int records;
    private long bytes;

    public PublishWindow(int maxRecords, long maxBytes) {
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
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
