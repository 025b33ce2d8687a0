// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import java.nio.ByteBuffer;

/**
 * How far a store has applied its log. It is written together with the entries.
 *
 * @param format the {@link StoreUse#format} that wrote the store
 * @param leaderEpoch that of the last applied batch, or -1
 */
public record StorePosition(int format, long offset, int leaderEpoch) {

    public static final StorePosition EMPTY = new StorePosition(0, 0, -1);

    private static final byte[] KEY = {0, 'p'};
    private static final int BYTES = 16;

    public static StorePosition in(StoreReader store) {
        byte[] stored = store.get(KEY);
        if (stored == null) {
            return EMPTY;
        }
        if (stored.length != BYTES) {
            throw new SortedStoreException(SortedStoreException.Kind.DAMAGED, "its position is malformed", null);
        }
        ByteBuffer bytes = ByteBuffer.wrap(stored);
        return new StorePosition(bytes.getInt(), bytes.getLong(), bytes.getInt());
    }

    public void addTo(StoreBatch batch) {
        batch.put(
                KEY,
                ByteBuffer.allocate(BYTES)
                        .putInt(format)
                        .putLong(offset)
                        .putInt(leaderEpoch)
                        .array());
    }
}
