// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.TimestampedOffset;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Lets the requests of a shard wait for the remote store, each for a limited time. A download continues after that
 * time, so that its result is ready when the client repeats the request. All futures succeed, on the shard's thread.
 */
final class RemoteReads {
    /**
     * The maximum time that a consumer's fetch waits for the remote store, like Kafka's
     * {@code remote.fetch.max.wait.ms}. It is short because the same fetch may have other partitions whose records are
     * available locally.
     */
    private static final long FETCH_WAIT_MS = 500;

    private static final long MAX_WAIT_MS = 5_000;

    /** Kafka's default for {@code remote.list.offsets.request.timeout.ms}. Some clients do not repeat a search. */
    private static final long SEARCH_WAIT_MS = 30_000;

    private static final long BUSY_PAUSE_MS = 50;

    /**
     * The batches that were downloaded from the remote store for one fetch, by the index of their partition in the
     * request. A partition that has neither batches nor a failure is still being downloaded.
     */
    static final class Downloads {
        static final Downloads NONE = new Downloads();

        private final Map<Integer, RemoteBatches> batches = new HashMap<>(0);
        private final BitSet failed = new BitSet(0);
        private final BitSet lost = new BitSet(0);

        @Nullable
        RemoteBatches batches(int part) {
            return batches.get(part);
        }

        boolean hasFailed(int part) {
            return failed.get(part);
        }

        /** Returns true if the download has failed, and no replica or backup has the records either. */
        boolean isLost(int part) {
            return lost.get(part);
        }

        void release() {
            batches.values().forEach(it -> it.file().release());
        }
    }

    private final Context context;
    private final Optional<RemoteStore> store;
    private final Set<Promise<Void>> waiting = new LinkedHashSet<>();
    private boolean isClosed;

    RemoteReads(Context context, Optional<RemoteStore> store) {
        this.context = context;
        this.store = store;
    }

    /**
     * Downloads the batches that a fetch needs from the remote store, and waits a limited time for them.
     *
     * @param parts the indexes of the request's partitions that need a download; not empty
     */
    Future<Downloads> download(Read request, @Nullable HostedPartition[] hosted, BitSet parts) {
        Downloads downloads = new Downloads();
        Promise<Void> done = Promise.promise();
        BitSet missing = (BitSet) parts.clone();
        parts.stream().forEach(i -> {
            RemoteLog log =
                    Objects.requireNonNull(Objects.requireNonNull(hosted[i]).remote());
            Read.Part part = request.parts().get(i);
            ask(it -> it.read(part.partition(), log, part.fetchOffset()), done)
                    .onComplete(read -> context.runOnContext(onShard -> {
                        if (done.future().isComplete()) {
                            if (read.succeeded()) {
                                read.result().file().release();
                            }
                        } else if (read.failed()) {
                            // Keep waiting until the timeout, so that the client does not retry the failing download at
                            // once.
                            downloads.failed.set(i);
                        } else {
                            downloads.batches.put(i, read.result());
                            missing.clear(i);
                            if (missing.isEmpty()) {
                                done.complete();
                            }
                        }
                    }));
        });
        boolean waitsLong = !request.acceptsDelay()
                && !parts.stream().allMatch(i -> isLost(request.parts().get(i)));
        return await(done, waitsLong ? MAX_WAIT_MS : FETCH_WAIT_MS).map(over -> {
            downloads.failed.stream()
                    .filter(i -> Objects.requireNonNull(hosted[i]).leader().isLeading()
                            && isLost(request.parts().get(i)))
                    .forEach(downloads.lost::set);
            if (!request.acceptsDelay()) {
                downloads.failed.or(missing);
            }
            return downloads;
        });
    }

    private boolean isLost(Read.Part part) {
        return store.filter(it -> it.isLost(part.partition(), part.fetchOffset()))
                .isPresent();
    }

    /**
     * Completes a ListOffsets request whose timestamp lookups were done in the local logs. Where the wanted record may
     * be older than the local log, it searches the remote store and replaces the result.
     */
    Future<ListOffsets.Reply> search(
            ListOffsets request,
            List<ListOffsets.Result> local,
            Function<PartitionKey, @Nullable HostedPartition> find) {
        List<ListOffsets.Result> results = new ArrayList<>(local);
        BitSet missing = new BitSet(0);
        Promise<Void> done = Promise.promise();
        for (int i = 0; i < local.size(); i++) {
            ListOffsets.Part part = request.parts().get(i);
            ListOffsets.Result fallback = local.get(i);
            HostedPartition partition = fallback.error() == Errors.NONE && Lookups.isSearch(part.timestamp())
                    ? find.apply(part.partition())
                    : null;
            RemoteLog log = partition == null ? null : partition.remote();
            long timestampMs = partition == null || log == null ? -1 : wantedTimestamp(partition, log, part, fallback);
            if (log == null || timestampMs < 0) {
                continue;
            }
            int index = i;
            missing.set(index);
            results.set(index, ListOffsets.Result.refused(Errors.KAFKA_STORAGE_ERROR));
            LongFunction<Future<Optional<TimestampedOffset>>> search =
                    fromMs -> ask(it -> it.search(part.partition(), log, fromMs), done);
            Future<Optional<TimestampedOffset>> found = search.apply(timestampMs);
            if (part.timestamp() == ListOffsetsRequest.MAX_TIMESTAMP) {
                // The record with the greatest timestamp of its object may have been deleted.
                found = found.compose(first -> first.isPresent()
                        ? Future.succeededFuture(first)
                        : newest(search, Math.max(0, fallback.timestamp()), timestampMs - 1, first));
            }
            // Report a failure after a pause, so that the client does not repeat the failing search at once.
            found.recover(cause -> context.owner().timer(FETCH_WAIT_MS).transform(over -> Future.failedFuture(cause)))
                    .onComplete(result -> context.runOnContext(onShard -> {
                        if (result.succeeded()) {
                            results.set(
                                    index, result.result().map(Lookups::result).orElse(fallback));
                        }
                        missing.clear(index);
                        if (missing.isEmpty()) {
                            done.tryComplete();
                        }
                    }));
        }
        return (missing.isEmpty() ? Future.succeededFuture() : await(done, SEARCH_WAIT_MS))
                .map(over -> new ListOffsets.Reply(List.copyOf(results)));
    }

    /** Finds the first record with the greatest timestamp in a closed range, by bisection. Otherwise returns {@code best}. */
    private static Future<Optional<TimestampedOffset>> newest(
            LongFunction<Future<Optional<TimestampedOffset>>> search,
            long lowMs,
            long highMs,
            Optional<TimestampedOffset> best) {
        if (lowMs > highMs) {
            return Future.succeededFuture(best);
        }
        long middleMs = lowMs + (highMs - lowMs) / 2;
        return search.apply(middleMs)
                .compose(found -> found.isPresent()
                        ? newest(search, Math.max(middleMs, found.get().timestampMs()) + 1, highMs, found)
                        : newest(search, lowMs, middleMs - 1, best));
    }

    /**
     * Returns the timestamp to look up in the remote store, or -1 if the result from the local log is already correct.
     */
    private static long wantedTimestamp(
            HostedPartition partition, RemoteLog log, ListOffsets.Part part, ListOffsets.Result local) {
        long localStart = partition.log().logStartOffset();
        long remoteMaxMs = log.spans().stream()
                .filter(span -> span.startOffset() < localStart && partition.startOffset() < localStart)
                .mapToLong(RemoteSpan::maxTimestampMs)
                .max()
                .orElse(-1);
        if (part.timestamp() == ListOffsetsRequest.MAX_TIMESTAMP) {
            return remoteMaxMs >= local.timestamp() ? remoteMaxMs : -1;
        }
        return remoteMaxMs >= part.timestamp() ? part.timestamp() : -1;
    }

    /** Sends a request to the store. While there is no room for its download, repeats it until the caller is done. */
    private <T> Future<T> ask(Function<RemoteStore, Future<T>> request, Promise<Void> done) {
        return store.map(request)
                .orElseGet(() -> Future.failedFuture("this node has no remote store"))
                .recover(cause -> cause instanceof RemoteStore.BusyException
                        ? context.owner()
                                .timer(BUSY_PAUSE_MS)
                                .compose(over ->
                                        done.future().isComplete() ? Future.failedFuture(cause) : ask(request, done))
                        : Future.failedFuture(cause));
    }

    private Future<Void> await(Promise<Void> done, long timeoutMs) {
        if (isClosed) {
            done.tryComplete();
            return done.future();
        }
        long timer = context.owner().setTimer(timeoutMs, expired -> done.tryComplete());
        waiting.add(done);
        return done.future().andThen(over -> {
            context.owner().cancelTimer(timer);
            waiting.remove(done);
        });
    }

    /** Ends all current waits for the remote store, and makes later requests return without waiting. */
    void close() {
        isClosed = true;
        List.copyOf(waiting).forEach(Promise::tryComplete);
    }
}
