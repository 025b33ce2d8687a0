// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.nio.ByteBuffer;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A look-up in a {@link KeyIndex}.
 *
 * @param keys whole keys
 * @param prefixes key prefixes
 * @param from the first offset
 * @param until the offset after the last one
 * @param limit the maximum number of offsets to return, at least 1
 * @param isLastOfKey true if only the last offset of each key is needed; the query must be newest first
 * @param isKnown tests, on the index's thread, for keys whose offsets are not needed; null for none. This and
 *     {@code isLastOfKey} only save work, and an index may ignore both
 */
public record KeyQuery(
        Set<ByteBuffer> keys,
        Set<ByteBuffer> prefixes,
        long from,
        long until,
        boolean newestFirst,
        int limit,
        boolean isLastOfKey,
        @Nullable Predicate<ByteBuffer> isKnown) {

    /** Creates a query for all offsets of the keys. */
    public KeyQuery(
            Set<ByteBuffer> keys, Set<ByteBuffer> prefixes, long from, long until, boolean newestFirst, int limit) {
        this(keys, prefixes, from, until, newestFirst, limit, false, null);
    }
}
