// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.batch.KeyPrefixMap;
import io.tailrace.gateway.chunk.RowsWriter;
import io.tailrace.gateway.filter.Rank;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.lookup.FairQueue;
import io.tailrace.gateway.lookup.RowQuery;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one {@link Selection}: those on this node's heap ({@link HeapRows}), or those in the store of a view ({@link StoreRows}).
 * It only finds rows. {@link Matches} and the selection decide what a client gets.
 *
 * <p>A search takes <i>turns</i>, between which rows change. Each result holds for the changes that the matches have seen so far,
 * and is valid only while its receiver runs. Tenants take turns in the order of a {@link FairQueue}. Keys have the source's own form.
 *
 * <p>Methods that read a row's fields throw if they need a schema that the node lacks. A receiver that throws is called again later.
 */
interface RowSource {
    /** Which rows a turn visits. */
    enum Kind {
        /** Rows in the order of their keys, whether or not they match. */
        SAMPLE,
        /** The matching rows in the order of their keys. */
        ALL,
        /** Some matching rows, which include those with the lowest ranks. */
        FIRST,
        /** Any of the matching rows. Only their totals are needed. */
        COUNT
    }

    /**
     * A request for one turn.
     *
     * @param ticket is the same for all turns of one search
     * @param limit the number of rows that the receiver needs
     * @param bound no row from this rank on is needed
     * @param after where the previous turn has ended
     * @param wantsTotals asks for {@link Turn#totals}. Only {@link Kind#FIRST} in a store may decline
     */
    record Scan(
            Kind kind,
            long ticket,
            int limit,
            @Nullable Rank bound,
            RowQuery.@Nullable After after,
            boolean wantsTotals) {}

    /** The rows of one turn. They can be visited once. */
    interface Found {
        /** Ends the turn early if the visitor returns false. */
        Turn visit(Predicate<Version> visitor);
    }

    /**
     * @param count the number of rows of a {@link Kind#SAMPLE}
     * @param bound the turn has omitted no matching row before this rank
     * @param next null after the last turn
     * @param totals those of all matching rows up to {@code next}, also outside the query's cursors
     */
    record Turn(long count, @Nullable Rank bound, RowQuery.@Nullable After next, Totals.@Nullable Snapshot totals) {}

    /** Some of the keys that were written since a token. */
    interface Written {
        /** Offers keys until one is refused. Returns where the next turn continues, or null if all keys were taken. */
        Cursor.@Nullable Snapshot offer(Predicate<byte[]> taker);
    }

    /** Returns the keys and prefixes that the client may see, in order. No other key is sent, not even as removed. */
    List<KeyPrefixMap.Entry> ranges();

    /** Returns a key as its records have it. */
    @Nullable
    ByteBuffer original(byte[] key);

    /** Returns true if every turn visits all of its matching rows, and needs no other node. */
    boolean isOnHeap();

    /** Returns true if a row matches the filter. The query's limit and cursors are ignored. */
    boolean test(@Nullable Version row);

    /** Returns a check of the filter's operands, which may already have seen some rows. */
    TypeCheck types();

    void find(Scan scan, Consumer<Found> receiver);

    /**
     * Finds the next keys that were written since the token of a cursor. The receiver can read their {@link #row}s.
     *
     * @param receiver gets null if the source cannot name all such keys
     */
    void replay(long ticket, Cursor.Snapshot from, Consumer<@Nullable Written> receiver);

    /** Returns a key's row, which has no value if there is none. Returns null if it needs a {@link #fetch}. */
    @Nullable
    Version row(byte[] key);

    /** Makes the {@link #row}s of at least the first key readable, while the receiver runs. The keys are chosen as late as possible. */
    void fetch(Supplier<List<byte[]>> keys, Runnable receiver);

    /**
     * Reports a change of a row that matched or matches, for the results that are on their way.
     *
     * @param removed what the row added to the totals before; null for nothing
     * @param added what it adds now
     */
    default void onChange(
            @Nullable Version after, boolean matches, Totals.@Nullable Share removed, Totals.@Nullable Share added) {}

    /** Returns the reason why the last result is useless, or else null. */
    default Matches.@Nullable Failure failure() {
        return null;
    }

    /** Returns true if rows may be missing or old. */
    boolean isPartial();

    /** Makes {@link #isPartial} reflect a lag that the {@link LagWatch} may have reported already. */
    default void refreshStatus() {}

    /** Makes the source partial for good, so that it needs no more changes. Only the table of a view calls it, for its {@link Overload}. */
    default void pause() {}

    default boolean isPaused() {
        return false;
    }

    /** Returns true if earlier results were old, and a new selection would get better ones. */
    default boolean needsReload() {
        return false;
    }

    /** Returns a mask of {@link Warning}s. */
    default int warnings() {
        return 0;
    }

    /**
     * Ends a page after which its client has all current rows, and gives it a token if possible.
     *
     * @param from null in a snapshot
     */
    TablePage withToken(RowsWriter rows, Cursor.@Nullable Round from, Cursor.Round next, Changes changes);

    /** Charges the heap of a window. */
    void charge(long bytes);

    /** No receiver is called after this. */
    void close();
}
