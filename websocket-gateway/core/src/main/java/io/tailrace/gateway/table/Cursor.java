// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** How far a client has read a table. This is all that the node keeps of the client's rows. */
sealed interface Cursor {
    /** Returns the size of the parts that have no fixed size. */
    default long heapBytes() {
        return switch (this) {
            case Start it -> heapBytes(it.token);
            case Snapshot it -> heapBytes(it.resumed) + (it.afterKey == null ? 0 : it.afterKey.remaining());
            case Round it -> 0;
        };
    }

    private static long heapBytes(@Nullable TableToken token) {
        return token == null ? 0 : 80L * token.positions().size();
    }

    /** The client has got nothing yet. It has the rows that its token describes, if any. */
    record Start(@Nullable TableToken token) implements Cursor {}

    /**
     * The client gets the rows in the order of their keys.
     *
     * @param since the last change before the snapshot began
     * @param resumed if not null, only the keys that were written since this token are sent
     */
    record Snapshot(long selection, long since, @Nullable ByteBuffer afterKey, @Nullable TableToken resumed)
            implements Cursor {}

    /**
     * The client gets the changes after {@code since} up to {@code end}, and has those up to {@code at}.
     *
     * @param isPartial whether the client was last told that rows may be missing or old
     */
    record Round(long selection, long since, long at, long end, boolean isPartial) implements Cursor {
        static Round finished(long selection, long end, boolean isPartial) {
            return new Round(selection, end, end, end, isPartial);
        }

        boolean isFinished() {
            return at == end;
        }
    }
}
