// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.Prefetches;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.segment.Prefetch;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers the reads of a shard without waiting for the disk (docs/decisions/0044). A read of {@link RecentWrites} is
 * answered at once. For any other, the {@link PageLoader} first brings index and records into the page cache. The shard
 * then checks the read again, because the log may have changed. Records of the remote store are downloaded last.
 */
final class ColdReads {

    /**
     * The most uncached partitions that one read loads, since each keeps two files open. The others get their records
     * with the next fetch.
     */
    private static final int MAX_COLD_PARTS = 1_024;

    /** The shard's operations that reads need. */
    interface Shard {
        /** Returns the partition, which is opened again if it was closed meanwhile, or null. */
        @Nullable
        HostedPartition find(PartitionKey partition);

        /** Sends the replies. */
        void endTurn();
    }

    private final Context context;
    private final Replies replies;
    private final PartitionReader reader;
    private final RecentWrites recent;
    private final PageLoader loader;
    private final RemoteReads remote;
    private final Shard shard;
    private final Set<Future<Void>> loading = new HashSet<>();

    ColdReads(
            Context context,
            Replies replies,
            PartitionReader reader,
            RecentWrites recent,
            PageLoader loader,
            RemoteReads remote,
            Shard shard) {
        this.context = context;
        this.replies = replies;
        this.reader = reader;
        this.recent = recent;
        this.loader = loader;
        this.remote = remote;
        this.shard = shard;
    }

    void answer(Call<?> call, Read request, @Nullable HostedPartition[] hosted) {
        answer(call, request, hosted, reader.judge(request, hosted));
    }

    /** @param hosted null where the partition is absent */
    void answer(Call<?> call, Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts) {
        answer(call, request, hosted, verdicts, true);
    }

    /** @param mayLoadLogs true in the first round, which prepares unloaded logs; the second one loads their records */
    private void answer(
            Call<?> call,
            Read request,
            @Nullable HostedPartition[] hosted,
            ReadVerdict[] verdicts,
            boolean mayLoadLogs) {
        List<Prefetch> pages = new ArrayList<>(0);
        BitSet postponed = new BitSet(0);
        long budget = request.budget().remaining();
        boolean hasUnloaded = false;
        int downloads = 0;
        for (int i = 0; i < hosted.length; i++) {
            HostedPartition partition = hosted[i];
            Read.Part part = request.parts().get(i);
            if (partition == null
                    || !(verdicts[i] instanceof ReadVerdict.Served)
                    || (verdicts[i] != ReadVerdict.Served.FROM_THE_STORE
                            && recent.contains(partition.tail(), part.fetchOffset()))) {
                continue;
            }
            long bytes = reader.availableBytes(partition, part, request.isolation());
            if (bytes == 0) {
                continue;
            }
            int coldParts = pages.size() + downloads;
            if (coldParts > 0 && (budget == 0 || coldParts >= MAX_COLD_PARTS)) {
                postponed.set(i);
                continue;
            }
            if (verdicts[i] == ReadVerdict.Served.FROM_THE_STORE) {
                downloads++;
            } else if (mayLoadLogs && !partition.log().isInMemory()) {
                hasUnloaded = true;
                Prefetches.ofUnloaded(partition.log()).ifPresent(pages::add);
            } else {
                int maxBytes = (int) Math.min(budget, part.maxBytes());
                boolean withAborted = request.isolation() == Isolation.READ_COMMITTED;
                add(pages, () -> Prefetches.ofRead(partition.log(), part.fetchOffset(), maxBytes, withAborted));
            }
            budget = Math.max(0, budget - bytes);
        }
        if (pages.isEmpty()) {
            downloadAndReply(call, request, hosted, verdicts, postponed);
            return;
        }
        boolean repeats = hasUnloaded;
        load(call, pages, () -> {
            judgeAgain(request, hosted, verdicts);
            if (repeats) {
                answer(call, request, hosted, verdicts, false);
            } else {
                downloadAndReply(call, request, hosted, verdicts, postponed);
            }
        });
    }

    private void downloadAndReply(
            Call<?> call, Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts, BitSet postponed) {
        BitSet parts = new BitSet(0);
        for (int i = 0; i < hosted.length; i++) {
            if (verdicts[i] == ReadVerdict.Served.FROM_THE_STORE
                    && !postponed.get(i)
                    && !request.parts().get(i).isThrottled()) {
                parts.set(i);
            }
        }
        if (parts.isEmpty()) {
            replies.reply(call, reader.read(request, hosted, verdicts, postponed, RemoteReads.Downloads.NONE));
            return;
        }
        Future<RemoteReads.Downloads> downloads = remote.download(request, hosted, parts);
        resumeAfter(downloads, call, () -> {
            try {
                judgeAgain(request, hosted, verdicts);
                replies.reply(call, reader.read(request, hosted, verdicts, postponed, downloads.result()));
            } finally {
                downloads.result().release();
            }
        });
    }

    /** Replies with the results of the local logs, or of the remote store where a search by time leads there. */
    void afterSearch(Call<?> call, ListOffsets request, List<ListOffsets.Result> local) {
        Future<ListOffsets.Reply> found = remote.search(request, local, shard::find);
        if (found.isComplete()) {
            replies.reply(call, found.result());
        } else {
            resumeAfter(found, call, () -> replies.reply(call, found.result()));
        }
    }

    /** Runs {@code search} on the shard when the pages for the request's searches by time are loaded. */
    void beforeSearch(Call<?> call, ListOffsets request, Runnable search) {
        load(
                call,
                pagesOf(request, (log, timestampMs) -> Prefetches.ofUnloaded(log)),
                () -> load(call, pagesOf(request, Prefetches::ofSearch), search));
    }

    /** Runs {@code trim} on the shard when the last batches of the logs are loaded. */
    void beforeTrim(List<PartitionLog> logs, Runnable trim) {
        List<Prefetch> pages = new ArrayList<>(0);
        for (PartitionLog log : logs.subList(0, Math.min(logs.size(), MAX_COLD_PARTS))) {
            add(pages, () -> Prefetches.ofRead(log, log.logEndOffset() - 1, Integer.MAX_VALUE, false));
        }
        load(null, pages, trim);
    }

    private List<Prefetch> pagesOf(ListOffsets request, BiFunction<PartitionLog, Long, Optional<Prefetch>> find) {
        List<Prefetch> pages = new ArrayList<>(0);
        for (ListOffsets.Part part : request.parts()) {
            HostedPartition partition = Lookups.isSearch(part.timestamp()) && pages.size() < MAX_COLD_PARTS
                    ? shard.find(part.partition())
                    : null;
            if (partition != null) {
                add(pages, () -> find.apply(partition.log(), part.timestamp()));
            }
        }
        return pages;
    }

    private void add(List<Prefetch> pages, Supplier<Optional<Prefetch>> find) {
        try {
            reader.makeRoom(pages.size());
            find.get().ifPresent(pages::add);
        } catch (StorageException offline) {
            // The log is offline. The read that follows returns the error.
        }
    }

    private void load(@Nullable Call<?> call, List<Prefetch> pages, Runnable next) {
        if (pages.isEmpty()) {
            next.run();
        } else {
            resumeAfter(loader.load(pages), call, next);
        }
    }

    private void resumeAfter(Future<?> work, @Nullable Call<?> call, Runnable next) {
        Promise<Void> resumed = Promise.promise();
        loading.add(resumed.future());
        work.onComplete(loaded -> context.runOnContext(ignored -> {
            try {
                next.run();
            } catch (RuntimeException bug) {
                if (call != null) {
                    replies.fail(call, bug);
                }
                throw bug;
            } finally {
                shard.endTurn();
                loading.remove(resumed.future());
                resumed.complete();
            }
        }));
    }

    private void judgeAgain(Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts) {
        for (int i = 0; i < hosted.length; i++) {
            HostedPartition before = hosted[i];
            if (before != null && verdicts[i] instanceof ReadVerdict.Served) {
                Read.Part part = request.parts().get(i);
                HostedPartition now = Objects.requireNonNullElse(shard.find(part.partition()), before);
                hosted[i] = now;
                verdicts[i] = reader.judge(now, part, request);
            }
        }
    }

    /** Completes when all reads are answered. No further read may begin. */
    Future<?> close() {
        remote.close();
        if (loading.isEmpty()) {
            loader.close();
            return Future.succeededFuture();
        }
        // A read may have started to load more pages.
        return Future.join(List.copyOf(loading)).compose(resumed -> close());
    }
}
