// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.Arrays;

/** The keys of the records of one batch, as hashes. Records without a key are left out. */
public final class RecordKeys {

    public static final RecordKeys NONE = new RecordKeys();

    private long[] offsets = new long[0];
    private long[] hashes = new long[0];
    private int count;

    /**
     * @param offset must be greater than all offsets added before
     */
    public void add(long offset, long hash) {
        if (count == offsets.length) {
            int more = Math.max(16, 2 * count);
            offsets = Arrays.copyOf(offsets, more);
            hashes = Arrays.copyOf(hashes, more);
        }
        offsets[count] = offset;
        hashes[count++] = hash;
    }

    int count() {
        return count;
    }

    long offset(int index) {
        return offsets[index];
    }

    long hash(int index) {
        return hashes[index];
    }
}
