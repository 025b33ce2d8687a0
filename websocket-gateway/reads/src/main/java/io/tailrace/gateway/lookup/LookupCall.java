// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.gateway.batch.SelectedRecords;
import io.tailrace.gateway.index.KeyIndexes;
import io.tailrace.gateway.index.KeyLookups;
import io.tailrace.gateway.log.LogHistory;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.position.Range;
import io.tailrace.log.keys.KeyHits;
import io.tailrace.log.keys.KeyQuery;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The requests with which a node has another one search its logs, and their responses. The sender authorises the access.
 * No request depends on an earlier one, so any can be repeated at a new leader.
 */
public sealed interface LookupCall {

    /**
     * Looks up keys in key indexes. The response is {@link Hits}.
     *
     * @param isForwarded true if the receiver must use only its own indexes
     */
    record Find(Map<PartitionKey, Query> queries, long maxWaitMs, boolean isForwarded) implements LookupCall {
        static Find of(Map<PartitionKey, KeyQuery> queries, long maxWaitMs, boolean isForwarded) {
            Map<PartitionKey, Query> encoded = new HashMap<>();
            queries.forEach((partition, it) -> encoded.put(
                    partition,
                    new Query(
                            List.copyOf(it.keys()),
                            List.copyOf(it.prefixes()),
                            it.from(),
                            it.until(),
                            it.newestFirst(),
                            it.limit())));
            return new Find(encoded, maxWaitMs, isForwarded);
        }
    }

    /** A {@link KeyQuery} with the types that messages can have. */
    record Query(
            List<ByteBuffer> keys, List<ByteBuffer> prefixes, long from, long until, boolean newestFirst, int limit) {
        KeyQuery decode() {
            return new KeyQuery(Set.copyOf(keys), Set.copyOf(prefixes), from, until, newestFirst, limit);
        }
    }

    /** @param diskProblems see {@link KeyLookups#diskProblem} */
    record Hits(Map<PartitionKey, KeyHits> hits, Map<Uuid, String> diskProblems) implements LookupCall {
        Map<PartitionKey, KeyLookups.Indexed> withUnknownHistory() {
            Map<PartitionKey, KeyLookups.Indexed> found = new HashMap<>();
            hits.forEach((partition, it) ->
                    found.put(partition, new KeyLookups.Indexed(it, LogHistory.EMPTY.incompleteBelow(it.until()))));
            return found;
        }
    }

    /**
     * Reads some of the committed records of a range. The response is {@link Selected}. It fails with
     * OFFSET_OUT_OF_RANGE if the log was truncated before {@code from}.
     *
     * @param offsets selects the records at these offsets; empty for all
     * @param keys selects the records that any of these may contain; empty for all
     * @param maxBytes the last record may exceed this limit
     */
    record Select(
            PartitionKey partition,
            Position from,
            long until,
            PackedOffsets offsets,
            List<KeyHashes> keys,
            ValueFilter values,
            int maxBytes)
            implements LookupCall {

        /** Returns a request for the records at some ascending offsets. */
        public static Select at(PartitionKey partition, long[] offsets, ValueFilter values, int maxBytes) {
            return new Select(
                    partition,
                    Position.at(offsets[0]),
                    offsets[offsets.length - 1] + 1,
                    PackedOffsets.of(offsets),
                    List.of(),
                    values,
                    maxBytes);
        }
    }

    /**
     * @param records all selected records before {@code next}; see {@link SelectedRecords}
     * @param logEnd the last stable offset as it is sent; use {@link #end}
     */
    record Selected(
            ByteBuffer records,
            Position next,
            long logStart,
            long logEnd,
            LogHistory history,
            Scanned scanned,
            boolean isEndUnknown)
            implements LookupCall {

        public Selected(
                ByteBuffer records, Position next, long logStart, LogEnd end, LogHistory history, Scanned scanned) {
            this(
                    records,
                    next,
                    logStart,
                    LogEnd.toWire(end.offset(), end.isUnknown()),
                    history,
                    scanned,
                    end.isUnknown());
        }

        public LogEnd end() {
            return LogEnd.of(LogEnd.fromWire(logEnd, isEndUnknown), isEndUnknown);
        }
    }

    /**
     * The work behind a response.
     *
     * @param recordBytes the decompressed size of the examined records
     * @param firstMs the timestamp of the first examined record; {@link Range#UNKNOWN} if there was none
     */
    record Scanned(int reads, long logBytes, long records, long recordBytes, long firstMs, long lastMs) {}

    /**
     * Finds the last committed record of each key in a range. Without keys and prefixes, it finds all keys. The response is {@link Latest}.
     */
    record FindLatest(PartitionKey partition, List<ByteBuffer> keys, List<ByteBuffer> prefixes, long from, long until)
            implements LookupCall {}

    /** The result for all of the range but {@code restFrom} to {@code restUntil}, for which memory or time has run out. */
    record Latest(
            PackedOffsets offsets, long restFrom, long restUntil, long logEnd, LogHistory history, boolean isEndUnknown)
            implements LookupCall {

        public Latest(PackedOffsets offsets, long restFrom, long restUntil, LogEnd end, LogHistory history) {
            this(offsets, restFrom, restUntil, LogEnd.toWire(end.offset(), end.isUnknown()), history, end.isUnknown());
        }

        public LogEnd end() {
            return LogEnd.of(LogEnd.fromWire(logEnd, isEndUnknown), isEndUnknown);
        }
    }

    /**
     * Asks for <i>strays</i> in some partitions of one topic: records whose key Java's partitioner would have sent to another
     * partition. The response is {@link Strays}.
     *
     * @param known what the sender has learned, perhaps from an earlier leader
     * @param checkedUntil the offset up to which that covers each partition
     */
    record FindStrays(Uuid topicId, int partitionCount, Partitioning known, Map<Integer, Long> checkedUntil)
            implements LookupCall {}

    /**
     * @param partitioning may lack older records, which are still being checked
     * @param checkedUntil omits the partitions that are unavailable
     */
    record Strays(Partitioning partitioning, Map<Integer, Long> checkedUntil) implements LookupCall {}

    /** Searches the store of a view, once that has applied the records before {@code minOffset}. The response is {@link FoundRows}. */
    record FindRows(PartitionKey partition, long minOffset, RowQuery query) implements LookupCall {}

    /**
     * @param offset the result reflects exactly the records before this offset
     * @param leaderEpoch that of the responding leader
     */
    record FoundRows(long offset, int leaderEpoch, RowQuery.Result result) implements LookupCall {}

    /** Asks for the state of a view, and for the rows that some of its records have replaced. The response is {@link Replaced}. */
    record FindReplaced(PartitionKey partition, long minOffset, PackedOffsets offsets) implements LookupCall {}

    /**
     * @param records each has the offset of the record that replaced it; see {@link SelectedRecords}
     * @param count how many of the offsets the response covers; 0 if the store has forgotten the first one
     * @param isCurrent false while the view is being built, is halted, or is behind its source
     */
    record Replaced(ByteBuffer records, int count, boolean isCurrent) implements LookupCall {}

    /** Asks how far a view is behind its source. The response is {@link Lag}. */
    record FindLag(PartitionKey partition) implements LookupCall {}

    /** The records before {@code offset} reflect all that the source had {@code lagMs} before the request arrived. */
    record Lag(long offset, int leaderEpoch, long lagMs) implements LookupCall {

        /** The lag of a view that is being built, is halted, or is behind. */
        public static final long NOT_CURRENT = Long.MAX_VALUE;

        public boolean isCurrent() {
            return lagMs != NOT_CURRENT;
        }
    }

    /** Tells a replica about the sender's indexes of its partitions. The response tells about the receiver's. */
    record Indexes(int node, List<KeyIndexes.Status> statuses) implements LookupCall {}

    record Failed(Errors error, String message) implements LookupCall {}
}
