// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Read;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.segment.Prefetch;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Answers the reads of a shard without waiting for the disk (docs/decisions/0044). A read of {@link RecentWrites} is
 * answered at once. For any other, the {@link PageLoader} first brings index and records into the page cache. The shard
 * then checks the read again, because the log may have changed.
 */
final class ColdReads {

    /** Each cold partition of a read keeps two files open. Further ones get their records with the next fetch. */
    private static final int MAX_COLD_PARTS = 1_024;

    /** The shard around the reads. */
    interface Shard {
        /** Returns the partition, which is opened again if it was closed meanwhile, or null. */
        @Nullable
        HostedPartition find(Read.Part part);

        /** Sends the replies. */
        void endTurn();
    }

    private final Context context;
    private final Replies replies;
    private final PartitionReader reader;
    private final RecentWrites recent;
    private final PageLoader loader;
    private final Shard shard;
    private final Set<Future<Void>> loading = new HashSet<>();

    ColdReads(
            Context context,
            Replies replies,
            PartitionReader reader,
            RecentWrites recent,
            PageLoader loader,
            Shard shard) {
        this.context = context;
        this.replies = replies;
        this.reader = reader;
        this.recent = recent;
        this.loader = loader;
        this.shard = shard;
    }

    void answer(Call<?> call, Read request, @Nullable HostedPartition[] hosted) {
        answer(call, request, hosted, reader.judge(request, hosted));
    }

    /** @param hosted null where the partition is absent */
    void answer(Call<?> call, Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts) {
        List<Prefetch> pages = new ArrayList<>(0);
        BitSet postponed = new BitSet(0);
        long budget = request.budget().remaining();
        for (int i = 0; i < hosted.length; i++) {
            HostedPartition partition = hosted[i];
            Read.Part part = request.parts().get(i);
            if (partition == null
                    || !(verdicts[i] instanceof ReadVerdict.Served)
                    || recent.contains(partition.tail(), part.fetchOffset())) {
                continue;
            }
            long bytes = reader.availableBytes(partition, part, request.isolation());
            if (bytes == 0) {
                continue;
            }
            if (pages.isEmpty() || (budget > 0 && pages.size() < MAX_COLD_PARTS)) {
                prefetch(partition, part, (int) Math.min(budget, part.maxBytes()), pages);
                budget = Math.max(0, budget - bytes);
            } else {
                postponed.set(i);
            }
        }
        if (pages.isEmpty()) {
            replies.reply(call, reader.read(request, hosted, verdicts, postponed));
            return;
        }
        Promise<Void> answered = Promise.promise();
        loading.add(answered.future());
        loader.load(pages)
                .onComplete(loaded -> context.runOnContext(resumed -> {
                    try {
                        resume(call, request, hosted, verdicts, postponed);
                    } finally {
                        loading.remove(answered.future());
                        answered.complete();
                    }
                }));
    }

    private void prefetch(HostedPartition partition, Read.Part part, int maxBytes, List<Prefetch> pages) {
        try {
            reader.makeRoom(pages.size());
            partition.log().prefetch(part.fetchOffset(), maxBytes).ifPresent(pages::add);
        } catch (StorageException offline) {
            // The read that follows returns the error.
        }
    }

    private void resume(
            Call<?> call, Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts, BitSet postponed) {
        try {
            for (int i = 0; i < hosted.length; i++) {
                HostedPartition before = hosted[i];
                if (before != null && verdicts[i] instanceof ReadVerdict.Served) {
                    Read.Part part = request.parts().get(i);
                    HostedPartition now = shard.find(part);
                    hosted[i] = now == null ? before : now;
                    verdicts[i] = reader.judge(now == null ? before : now, part, request);
                }
            }
            replies.reply(call, reader.read(request, hosted, verdicts, postponed));
        } catch (RuntimeException bug) {
            replies.fail(call, bug);
            throw bug;
        } finally {
            shard.endTurn();
        }
    }

    /** Completes when all reads are answered. No further read may begin. */
    Future<?> close() {
        return Future.join(List.copyOf(loading)).onComplete(answered -> loader.close());
    }
}
