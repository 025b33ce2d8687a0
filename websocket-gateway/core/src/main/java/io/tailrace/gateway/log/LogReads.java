// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.session.Chunk;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.session.ReadOutcome;
import io.tailrace.gateway.session.StartPoint;
import io.tailrace.gateway.session.SubscriptionEvent;
import io.tailrace.gateway.wire.BacklogDecoder;
import io.tailrace.gateway.wire.BacklogDecoder.Reader;
import io.tailrace.gateway.wire.ConflatingDecoder;
import io.tailrace.gateway.wire.Excerpt;
import io.tailrace.gateway.wire.Range;
import io.tailrace.gateway.wire.View;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.append.ItemLimit;
import io.tailrace.log.keys.KeyQuery;
import io.tailrace.protocol.record.IntactBatches;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads committed records for the subscribers of one event loop. Those that are behind wait in a {@link Backlog}, and
 * those at the end of a partition share a {@link Tail}. Subscribers of keys also share the node's {@link RecentReads}.
 *
 * <p>A worker thread copies the bytes from the files, decompresses them and encodes them.
 */
public final class LogReads {

    private static final Logger LOG = LoggerFactory.getLogger(LogReads.class);

    /**
     * The size of a log read that serves several subscribers or has a filter. The first batch is always read whole,
     * even if it is larger.
     */
    private static final int SHARED_BYTES = 256 * 1024;

    /**
     * The size of a log read for a subscriber that wants only the latest record of each key. It is large, because most
     * of the records are discarded.
     */
    private static final int CONFLATED_BYTES = 512 * 1024;

    /**
     * The largest batch that the gateway reads; a larger one fails the read. A batch must be read whole, and is in
     * memory several times while it is decoded and encoded.
     */
    private static final long MAX_BATCH_BYTES = ItemLimit.GATEWAY_BATCH.bytes();

    private static final int NO_LEADER_EPOCH = -1;
    private static final int MIN_BYTES = 4096;

    /**
     * A subscriber that filters by key skips ahead with the key index if it is at least this many offsets behind, and
     * its last read had fewer than {@link #FEW_MATCHES} matching records.
     */
    private static final int FAR_BEHIND = 2_000;

    private static final int FEW_MATCHES = 8;

    /** How long a lagging subscriber waits for a key index that is catching up, before it scans the log instead. */
    private static final long INDEX_WAIT_MS = 1_000;

    /** @param leaderEpoch keeps new look-ups from waiting behind one that a former leader never answers */
    private record Lookup(PartitionKey partition, long timestamp, int leaderEpoch) {}

    private final Set<Lookup> runningLookups = new HashSet<>();

    /** The look-ups that wait for an equal one. Only these can be shared, because a running one may return an older end. */
    private final Map<Lookup, Promise<SubscriptionEvent<Buffer>>> queuedLookups = new HashMap<>();

    private final LogShards logs;
    private final MetadataView metadata;
    private final WorkerExecutor workers;
    private final Backlog backlog;
    private final KeyLookups keys;
    private final RecentReads recent;
    private final UnfinishedReads unfinished;
    private final Later later;

    public LogReads(
            LogShards logs,
            KeyLookups keys,
            RecentReads recent,
            MetadataView metadata,
            WorkerExecutor workers,
            Later later,
            GatewayMemory memory) {
        this.keys = keys;
        this.recent = recent;
        this.unfinished = new UnfinishedReads(recent.memory(), later);
        this.later = later;
        this.logs = logs;
        this.metadata = metadata;
        this.workers = workers;
        this.backlog = new Backlog(this::readTogether, later, memory);
    }

    /**
     * How a subscriber wants its records.
     *
     * @param latestPerKey whether earlier records of a key are omitted
     */
    public record Form(View view, boolean latestPerKey) {}

    /**
     * Reads the available records for a subscriber, without waiting for more. The future never fails.
     *
     * @param wanted is checked just before the read starts; if it returns false, the outcome is
     *     {@link ReadOutcome.Skipped}
     */
    public Future<ReadOutcome<Buffer>> read(
            PartitionKey partition, Position position, Credit.Grant grant, Form form, BooleanSupplier wanted) {
        Future<ReadOutcome<Buffer>> read =
                backlog.read(partition, new Reader(form.view, position, grant), form.latestPerKey, wanted);
        Filter filter = form.view.filter();
        return filter.restrictsKey() ? read.compose(outcome -> skipOtherKeys(partition, filter, outcome)) : read;
    }

    /**
     * After a read with few matches, uses the key index to skip to the next record with one of the subscriber's keys.
     * That is safe, because the read has just confirmed that the position is still valid. The log's last offset is
     * never skipped, because reading it tells the subscriber the current leader epoch.
     */
    private Future<ReadOutcome<Buffer>> skipOtherKeys(
            PartitionKey partition, Filter filter, ReadOutcome<Buffer> outcome) {
        if (!(outcome instanceof ReadOutcome.Found<Buffer>(Chunk<Buffer> chunk, LogEnd end, boolean isUnfinished))
                || isUnfinished
                || chunk.recordCount() >= FEW_MATCHES
                || end.offset() - chunk.next().offset() < FAR_BEHIND) {
            return Future.succeededFuture(outcome);
        }
        KeyQuery query = Objects.requireNonNull(filter.keyQuery(chunk.next().offset(), end.offset(), false, 1));
        return keys.find(partition, query, INDEX_WAIT_MS).map(found -> {
            long next = found.map(hits -> hits.until() - 1).orElse(query.from());
            return next <= query.from()
                    ? outcome
                    : new ReadOutcome.Found<>(
                            new Chunk<>(
                                    chunk.from(), Position.at(next), chunk.recordCount(), chunk.bytes(), chunk.body()),
                            end);
        });
    }

    private Future<Map<Reader, ReadOutcome<Buffer>>> readTogether(PartitionKey partition, Backlog.Group group) {
        UnfinishedReads.Rest rest = unfinished.find(partition, group);
        if (rest != null) {
            return readRest(partition, group, rest);
        }
        List<Excerpt> kept =
                group.isByKey() ? recent.from(partition, group.first().from()) : List.of();
        return kept.isEmpty() ? readAnew(partition, group) : readAfter(partition, group, kept);
    }

    /** Serves a group from the rest of an earlier read, if the leader's offsets confirm it. Otherwise the group reads anew. */
    private Future<Map<Reader, ReadOutcome<Buffer>>> readRest(
            PartitionKey partition, Backlog.Group group, UnfinishedReads.Rest rest) {
        Callable<BacklogDecoder.Pass> work = () -> decode(partition, group, List.of(rest.excerpt()));
        return logs.offsets(startAndEnd(partition))
                .compose(ends -> {
                    if (!rest.isConfirmedBy(
                            ends.getFirst(), ends.getLast(), group.first().from())) {
                        return Future.<Map<Reader, ReadOutcome<Buffer>>>failedFuture(
                                "the log does not confirm the kept read");
                    }
                    return RegistryLag.retrying(() -> workers.executeBlocking(work, false))
                            .map(pass -> {
                                if (pass.chunks().values().stream()
                                        .noneMatch(it -> rest.excerpt().holds(it.next()))) {
                                    unfinished.remove(partition, rest);
                                }
                                return outcomes(
                                        group,
                                        pass,
                                        new LogEnd.Exact(ends.getLast().offset()),
                                        rest.excerpt());
                            });
                })
                .recover(unconfirmed -> {
                    unfinished.remove(partition, rest);
                    return readAnew(partition, group);
                });
    }

    private Future<Map<Reader, ReadOutcome<Buffer>>> readAnew(PartitionKey partition, Backlog.Group group) {
        Position from = group.first().from();
        int leaderEpoch = leaderEpoch(partition);
        return ask(partition, from, bytesFor(group), group)
                .compose(found -> {
                    ReadOutcome<Buffer> none = withoutRecords(partition, found.result());
                    return none == null
                            ? decodeTogether(partition, group, List.of(), found, leaderEpoch)
                            : Future.succeededFuture(atItsPlace(group, none));
                })
                .onFailure(failure -> reportDamage(logs, partition, from, failure))
                .otherwise(failure -> atItsPlace(group, unavailable(partition, failure)));
    }

    /**
     * Serves a group from kept excerpts, and from a read that continues them. If the log accepts the position at their
     * end, it still has the history that leads there. In all other cases the group reads anew, and so gets the errors
     * and gaps of its own position.
     */
    private Future<Map<Reader, ReadOutcome<Buffer>>> readAfter(
            PartitionKey partition, Backlog.Group group, List<Excerpt> kept) {
        Position end = kept.getLast().end();
        int leaderEpoch = leaderEpoch(partition);
        return ask(partition, end, SHARED_BYTES, group)
                .compose(found -> {
                    if (RecentReads.confirms(found.result(), group.first().from(), end)) {
                        return decodeTogether(partition, group, kept, found, leaderEpoch);
                    }
                    found.result().records().release();
                    return Future.failedFuture("the log does not confirm the kept excerpts");
                })
                .recover(unconfirmed -> readAnew(partition, group));
    }

    /**
     * Returns how many bytes to read. A shared or filtered read may exceed the subscriber's flow-control credit,
     * because records that are filtered out use no credit and little work.
     */
    private static int bytesFor(Backlog.Group group) {
        boolean shared =
                group.readers().size() > 1 || !group.first().view().filter().isAll();
        int granted = Math.max(MIN_BYTES, group.first().grant().bytes());
        return group.latestPerKey() ? CONFLATED_BYTES : shared ? Math.max(SHARED_BYTES, granted) : granted;
    }

    /**
     * Assigns an outcome without records, such as an offset out of range, to the subscribers whose position is exactly
     * where the read began. It says nothing about the others.
     */
    private static Map<Reader, ReadOutcome<Buffer>> atItsPlace(Backlog.Group group, ReadOutcome<Buffer> outcome) {
        Map<Reader, ReadOutcome<Buffer>> outcomes = new HashMap<>();
        for (Reader reader : group.readers()) {
            if (reader.from().equals(group.first().from())) {
                outcomes.put(reader, outcome);
            }
        }
        return outcomes;
    }

    /**
     * Decodes the kept excerpts and the read that follows them for all subscribers, on a worker thread. Releases the
     * read's records in any case.
     */
    private Future<Map<Reader, ReadOutcome<Buffer>>> decodeTogether(
            PartitionKey partition, Backlog.Group group, List<Excerpt> kept, KeyedResult found, int leaderEpoch) {
        Read.Result result = found.result();
        List<Read.AbortedTransaction> aborted = result.aborted() == null ? List.of() : result.aborted();
        Supplier<ByteBuffer> copy = copyOnce(result.records());
        Position from = kept.isEmpty() ? group.first().from() : kept.getLast().end();
        record Decoded(Excerpt read, BacklogDecoder.Pass pass, UnfinishedReads.@Nullable Rest rest) {}
        Callable<Decoded> work = () -> {
            Excerpt read = new Excerpt(from, aborted, copy.get());
            List<Excerpt> excerpts = new ArrayList<>(kept);
            excerpts.add(read);
            BacklogDecoder.Pass pass = decode(partition, group, excerpts);
            return new Decoded(read, pass, restOf(partition, group, pass, excerpts, found.isWhole(), leaderEpoch));
        };
        return RegistryLag.retrying(() -> workers.executeBlocking(work, false)).map(decoded -> {
            if (group.isByKey() && found.isWhole() && decoded.rest == null) {
                metadata.image()
                        .topic(partition.topicId())
                        .ifPresent(topic -> recent.offer(topic, partition, decoded.read, later));
            }
            UnfinishedReads.Rest rest = decoded.rest;
            return outcomes(
                    group,
                    decoded.pass,
                    result.end(),
                    rest != null && unfinished.add(partition, rest) ? rest.excerpt() : null);
        });
    }

    private UnfinishedReads.@Nullable Rest restOf(
            PartitionKey partition,
            Backlog.Group group,
            BacklogDecoder.Pass pass,
            List<Excerpt> excerpts,
            boolean isWhole,
            int leaderEpoch) {
        Chunk<Buffer> chunk = pass.chunks().get(group.first());
        Excerpt read = chunk == null || group.first().view().showsBatches()
                ? null
                : UnfinishedReads.worthKeeping(excerpts, chunk);
        if (chunk == null
                || read == null
                || metadata.image()
                        .topic(partition.topicId())
                        .filter(recent::mayKeep)
                        .isEmpty()) {
            return null;
        }
        Set<View> views =
                isWhole ? Set.of() : group.readers().stream().map(Reader::view).collect(Collectors.toSet());
        return new UnfinishedReads.Rest(
                unfinished.unpack(read, chunk), chunk.next().offset(), leaderEpoch, views);
    }

    private static BacklogDecoder.Pass decode(PartitionKey partition, Backlog.Group group, List<Excerpt> excerpts) {
        Reader reader = group.first();
        if (!group.latestPerKey()) {
            return BacklogDecoder.decode(partition, group.readers(), reader.from(), excerpts);
        }
        List<Chunk<Buffer>> chunks =
                new ConflatingDecoder(partition, reader.view(), reader.from(), reader.grant()).decode(excerpts);
        return chunks.isEmpty()
                ? new BacklogDecoder.Pass(reader.from(), Map.of())
                : new BacklogDecoder.Pass(chunks.get(0).next(), Map.of(reader, chunks.get(0)));
    }

    /** @param kept the excerpt that stays for the next chunks; null for none */
    private static Map<Reader, ReadOutcome<Buffer>> outcomes(
            Backlog.Group group, BacklogDecoder.Pass pass, LogEnd visibleEnd, @Nullable Excerpt kept) {
        if (pass.next().offset() <= group.first().from().offset()
                || pass.chunks().isEmpty()) {
            // The read has served nobody. Report it as unavailable, so that the subscribers back off instead of
            // retrying at once.
            return atItsPlace(group, new ReadOutcome.Unavailable<>());
        }
        Map<Reader, ReadOutcome<Buffer>> outcomes =
                HashMap.newHashMap(pass.chunks().size());
        pass.chunks()
                .forEach((reader, chunk) -> outcomes.put(
                        reader,
                        new ReadOutcome.Found<>(
                                chunk,
                                visibleEnd,
                                kept != null && kept.sizeBytes() > SHARED_BYTES && kept.holds(chunk.next()))));
        return outcomes;
    }

    private Future<KeyedResult> ask(PartitionKey partition, Position position, int maxBytes, Backlog.Group group) {
        Read read = read(partition, position, new ReadGate(1), 0, maxBytes).anyReplica();
        return logs.readKeys(partition, read, group);
    }

    /** Like {@link #ask}, but with follower reads the nearest in-sync replica supplies the records. */
    public static Future<Read.Result> askNearby(
            LogShards logs, PartitionKey partition, Position position, ReadGate gate, long deadlineMs, int maxBytes) {
        return logs.ask(
                        partition,
                        read(partition, position, gate, deadlineMs, maxBytes).anyReplica())
                .map(reply -> reply.results().get(0));
    }

    /** Reads the leader's log once. The caller must release the result's records. */
    public static Future<Read.Result> ask(
            LogShards logs, PartitionKey partition, Position position, ReadGate gate, long deadlineMs, int maxBytes) {
        return logs.ask(partition, read(partition, position, gate, deadlineMs, maxBytes))
                .map(reply -> reply.results().get(0));
    }

    /** Reads the available records, which the leader checks first. The caller must release them. */
    static Future<Read.Result> askChecked(LogShards logs, PartitionKey partition, Position position, int maxBytes) {
        return logs.ask(
                        partition,
                        read(partition, position, new ReadGate(1), 0, maxBytes).checked())
                .map(reply -> reply.results().get(0));
    }

    /** Returns a request for committed records, which waits for one until the deadline. */
    public static Read read(PartitionKey partition, Position position, ReadGate gate, long deadlineMs, int maxBytes) {
        Read.Part part = new Read.Part(partition, position.offset(), maxBytes, NO_LEADER_EPOCH, position.leaderEpoch());
        return new Read(Isolation.READ_COMMITTED, deadlineMs, gate, new ByteBudget(maxBytes), List.of(part));
    }

    /** If a read has failed at a damaged batch, has the replicas that may have served it check that batch, so that an intact one takes over. */
    public static void reportDamage(LogShards logs, PartitionKey partition, Position position, Throwable failure) {
        if (failure instanceof CorruptRecordException) {
            for (boolean isNearby : List.of(false, true)) {
                Read read = read(partition, position, new ReadGate(1), 0, SHARED_BYTES)
                        .checked();
                logs.ask(partition, isNearby ? read.anyReplica() : read)
                        .onComplete(
                                reply -> reply.results().get(0).records().release(),
                                lost -> LOG.warn("{}: could not report damage", partition.topicPartition(), lost));
            }
        }
    }

    /**
     * Returns a supplier of the records' bytes. Its first call copies them from the files, which blocks, and releases
     * the records. Later calls return the same copy.
     */
    public static Supplier<ByteBuffer> copyOnce(LogRead.Records records) {
        return new Supplier<>() {
            private @Nullable ByteBuffer copy;

            @Override
            public ByteBuffer get() {
                if (copy == null) {
                    copy = copyAndRelease(records);
                }
                return copy.duplicate();
            }
        };
    }

    /** Copies the records to the heap, which blocks, and releases them. */
    public static ByteBuffer copyAndRelease(LogRead.Records records) {
        return copyAndRelease(records, null);
    }

    /**
     * Copies the records' bytes to the heap, and releases the records. The copy ends before a damaged batch, because
     * HTTP clients get decoded records and cannot check them.
     *
     * @param target a buffer with room for the records, or null to allocate one
     * @throws CorruptRecordException if the first batch is damaged
     */
    static ByteBuffer copyAndRelease(LogRead.Records records, @Nullable ByteBuffer target) {
        try {
            if (records.sizeBytes() > MAX_BATCH_BYTES) {
                throw new IllegalStateException("a batch of " + (records.sizeBytes() >> 20)
                        + " MiB is too large for HTTP clients with this heap (TAILRACE_HEAP)");
            }
            ByteBuffer copy = target != null ? target : ByteBuffer.allocate(records.sizeBytes());
            for (LogSlice slice : records.slices()) {
                slice.copyTo(copy);
            }
            IntactBatches intact = IntactBatches.of(copy.flip(), 0, Long.MAX_VALUE);
            if (intact.isDamaged() && intact.sizeBytes() == 0) {
                throw new CorruptRecordException("offset " + records.baseOffset() + ": " + intact.damage());
            }
            return copy.limit(intact.sizeBytes());
        } finally {
            records.release();
        }
    }

    /**
     * Converts a read that has returned an error or no records to the outcome for subscribers. Returns null if it has
     * records.
     */
    @Nullable
    ReadOutcome<Buffer> withoutRecords(PartitionKey partition, Read.Result result) {
        if (result.error() == Errors.OFFSET_OUT_OF_RANGE) {
            return new ReadOutcome.OutOfRange<>(result.logStartOffset(), result.highWatermark());
        }
        if (result.error() == Errors.CORRUPT_MESSAGE) {
            return new ReadOutcome.Lost<>();
        }
        if (result.error() != Errors.NONE) {
            return refused(partition);
        }
        if (result.diverging() != null) {
            result.records().release();
            return new ReadOutcome.Diverged<>(
                    result.diverging().epoch(), result.diverging().endOffset());
        }
        return result.records().isEmpty() ? new ReadOutcome.AtEnd<>() : null;
    }

    private ReadOutcome<Buffer> refused(PartitionKey partition) {
        return metadata.image().topicNames().containsKey(partition.topicId())
                ? new ReadOutcome.Unavailable<>()
                : new ReadOutcome.Gone<>();
    }

    static ReadOutcome<Buffer> unavailable(PartitionKey partition, Throwable failure) {
        if (failure instanceof RejectedExecutionException) {
            LOG.debug("a read has outlived its event loop; topic={}", partition.topic(), failure);
        } else {
            LOG.warn("{}: a read failed", partition.topicPartition(), failure);
        }
        return new ReadOutcome.Unavailable<>();
    }

    /**
     * Returns the start offset and the last stable offset of each partition, omitting those that are unavailable. Never
     * fails.
     */
    public Future<List<Range>> ranges(TopicImage topic, List<Integer> partitions) {
        return ranges(logs, topic, partitions);
    }

    /** Like {@link #ranges(TopicImage, List)}, on any context. */
    public static Future<List<Range>> ranges(LogShards logs, TopicImage topic, List<Integer> partitions) {
        List<ListOffsets.Part> parts = new ArrayList<>();
        for (int partition : partitions) {
            parts.addAll(startAndEnd(PartitionKey.of(topic, partition)));
        }
        return logs.offsets(parts).map(results -> {
            List<Range> ranges = new ArrayList<>();
            for (int i = 0; i < partitions.size(); i++) {
                ListOffsets.Result first = results.get(2 * i);
                ListOffsets.Result last = results.get(2 * i + 1);
                if (first.error() == Errors.NONE && last.error() == Errors.NONE) {
                    long until = Math.max(0, last.offset());
                    ranges.add(
                            new Range(partitions.get(i), Math.clamp(first.offset(), 0, until), until, Range.UNKNOWN));
                }
            }
            return ranges;
        });
    }

    private static List<ListOffsets.Part> startAndEnd(PartitionKey partition) {
        return List.of(
                new ListOffsets.Part(partition, NO_LEADER_EPOCH, ListOffsetsRequest.EARLIEST_TIMESTAMP),
                new ListOffsets.Part(partition, NO_LEADER_EPOCH, ListOffsetsRequest.LATEST_TIMESTAMP));
    }

    private int leaderEpoch(PartitionKey partition) {
        return partition.in(metadata.image()).map(PartitionImage::leaderEpoch).orElse(NO_LEADER_EPOCH);
    }

    /** Resolves where a subscription should start, such as "earliest" or a timestamp, to an offset. Never fails. */
    public Future<SubscriptionEvent<Buffer>> locate(PartitionKey partition, StartPoint start) {
        return switch (start) {
            case StartPoint.At at -> Future.succeededFuture(located(partition, at.position()));
            case StartPoint.Earliest it -> offset(partition, ListOffsetsRequest.EARLIEST_TIMESTAMP);
            case StartPoint.Latest it -> offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP);
            case StartPoint.Timestamp it -> offset(partition, it.timestampMs());
            case StartPoint.AfterReplacement it ->
                offset(partition, it.timestampMs() < 0 ? ListOffsetsRequest.EARLIEST_TIMESTAMP : it.timestampMs() + 1);
        };
    }

    private Future<SubscriptionEvent<Buffer>> offset(PartitionKey partition, long timestamp) {
        Lookup lookup = new Lookup(partition, timestamp, leaderEpoch(partition));
        return runningLookups.add(lookup)
                ? run(lookup)
                : queuedLookups.computeIfAbsent(lookup, it -> Promise.promise()).future();
    }

    private Future<SubscriptionEvent<Buffer>> run(Lookup lookup) {
        return askOffset(lookup.partition, lookup.timestamp).andThen(done -> {
            Promise<SubscriptionEvent<Buffer>> next = queuedLookups.remove(lookup);
            if (next == null) {
                runningLookups.remove(lookup);
            } else {
                run(lookup).onComplete(next);
            }
        });
    }

    private Future<SubscriptionEvent<Buffer>> askOffset(PartitionKey partition, long timestamp) {
        ListOffsets.Part part = new ListOffsets.Part(partition, NO_LEADER_EPOCH, timestamp);
        return logs.ask(partition, new ListOffsets(Isolation.READ_COMMITTED, List.of(part)))
                .map(reply -> reply.results().get(0))
                .compose(result -> {
                    if (result.error() != Errors.NONE) {
                        return Future.succeededFuture(notLocated(partition, refused(partition)));
                    }
                    return result.offset() >= 0 || timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
                            ? Future.succeededFuture(located(partition, Position.at(Math.max(0, result.offset()))))
                            // no record is that recent, so start at the end
                            : offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP);
                })
                .otherwise(failure -> notLocated(partition, unavailable(partition, failure)));
    }

    private static SubscriptionEvent<Buffer> located(PartitionKey partition, Position position) {
        return new SubscriptionEvent.Located<>(partition.partition(), position);
    }

    private static SubscriptionEvent<Buffer> notLocated(PartitionKey partition, ReadOutcome<Buffer> why) {
        return new SubscriptionEvent.NotLocated<>(partition.partition(), why);
    }
}
