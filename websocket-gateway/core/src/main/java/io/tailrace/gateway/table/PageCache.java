// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.session.Credit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/** The pages that were made last, so that clients at the same point of a table share their encoding and their bytes. */
final class PageCache {
    private static final int OVERHEAD_BYTES = 512;

    private record Key(long selection, long lastChange, Cursor.Status status, Cursor cursor, Credit.Grant limit) {}

    private final SequencedMap<Key, TablePage> pages = new LinkedHashMap<>();
    private final long maxBytes;
    private long heapBytes;

    PageCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    TablePage get(Selection selection, Cursor cursor, Credit.Grant credit) {
        // Rounding lets clients with similar credit share their pages.
        Credit.Grant limit =
                new Credit.Grant(Integer.highestOneBit(credit.records()), Integer.highestOneBit(credit.bytes()));
        Key key = new Key(selection.id, selection.changes.last(), selection.status(), cursor, limit);
        TablePage page = pages.get(key);
        if (page == null) {
            page = selection.page(cursor, limit);
            pages.put(key, page);
            heapBytes += heapBytes(key, page);
            while (heapBytes > maxBytes) {
                Map.Entry<Key, TablePage> oldest = pages.pollFirstEntry();
                heapBytes -= heapBytes(oldest.getKey(), oldest.getValue());
            }
        }
        return page;
    }

    private static long heapBytes(Key key, TablePage page) {
        return OVERHEAD_BYTES
                + key.cursor.heapBytes()
                + page.next.heapBytes()
                + Math.max(page.bytes(), page.body().length());
    }

    void clear() {
        pages.clear();
        heapBytes = 0;
    }
}
