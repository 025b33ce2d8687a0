// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.DeleteRecords;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves DeleteRecords (KIP-107). The leader raises its log start offset at once. It responds when every live replica
 * has done so too, so that a new leader cannot serve the deleted records again.
 *
 * <p>The log start offset of a tiered partition is stored in the cluster metadata. Its replicas delete nothing until
 * the controller has recorded the new offset.
 *
 * <p>As in Kafka, the request's timeout covers only the wait for other replicas, not the leader's own sync.
 *
 * <p>Few requests wait at a time, so the shard simply checks all of them after each batch of work.
 */
final class Deletions {
    private static final Logger LOG = LoggerFactory.getLogger(Deletions.class);

    /**
     * How much longer a DeleteRecords request may wait after its timeout, until the leader has synced its own new log
     * start offset.
     */
    private static final long MAX_SYNC_WAIT_MS = 30_000;

    /** A DeleteRecords request that waits for its reply. */
    private final class Pending extends DeadlineWheel.Deadline {
        private final Call<?> call;
        private final DeleteRecords.Result[] results;

        /**
         * The partition of each entry of the request whose deletion is still incomplete. An entry is null once it has
         * its final result.
         */
        private final @Nullable HostedPartition[] waiting;

        private final long[] targets;
        private final BitSet tiered = new BitSet(0);

        /**
         * True once the request's timeout has passed. It then no longer waits for followers, but only until the leader
         * has synced its new log start offset.
         */
        private boolean isOverdue;

        Pending(Call<?> call, int parts) {
            this.call = call;
            this.results = new DeleteRecords.Result[parts];
            this.waiting = new HostedPartition[parts];
            this.targets = new long[parts];
        }

        /** Updates the results, and returns true if the request can be answered. */
        boolean check() {
            boolean decided = true;
            for (int part = 0; part < waiting.length; part++) {
                HostedPartition partition = waiting[part];
                if (partition != null) {
                    results[part] = progress(partition, targets[part], tiered.get(part));
                    if (results[part].error() == Errors.REQUEST_TIMED_OUT) {
                        decided &= isOverdue && partition.log().isStartDurable();
                    } else {
                        waiting[part] = null;
                    }
                }
            }
            return decided;
        }

        void answer() {
            replies.reply(call, new DeleteRecords.Reply(Arrays.asList(results)));
        }

        @Override
        void expire(long nowMs) {
            boolean wasOverdue = isOverdue;
            isOverdue = true;
            if (check() || wasOverdue) {
                pending.remove(this);
                answer();
            } else {
                deadlines.add(this, nowMs + MAX_SYNC_WAIT_MS);
            }
        }
    }

    private final Replies replies;
    private final DeadlineWheel deadlines;
    private final LeaderHost leaders;
    private final ControllerClient controller;
    private final List<Pending> pending = new ArrayList<>();

    Deletions(Replies replies, DeadlineWheel deadlines, LeaderHost leaders, ControllerClient controller) {
        this.controller = controller;
        this.replies = replies;
        this.deadlines = deadlines;
        this.leaders = leaders;
    }

    void onDelete(Call<?> call, DeleteRecords request, Authority authority, HostedPartitions partitions, long nowMs) {
        Pending asked = new Pending(call, request.parts().size());
        for (int i = 0; i < request.parts().size(); i++) {
            DeleteRecords.Part part = request.parts().get(i);
            HostedPartition partition = partitions.find(part.partition(), nowMs);
            Errors error = partitions.admit(part.partition(), -1, authority);
            if (partition == null || error != Errors.NONE) {
                asked.results[i] = error == Errors.NONE ? ofEmpty(part.beforeOffset()) : refused(error);
                continue;
            }
            asked.tiered.set(i, partition.remote() != null || partitions.isTiered(part.partition()));
            try {
                asked.results[i] = delete(asked, i, partition, part.beforeOffset(), nowMs);
            } catch (StorageException unreadable) { // the log is loaded at its first use, which can fail
                asked.results[i] = refused(Errors.KAFKA_STORAGE_ERROR);
            }
        }
        asked.isOverdue = nowMs >= request.deadlineMs();
        if (asked.check()) {
            asked.answer();
        } else {
            pending.add(asked);
            deadlines.add(asked, asked.isOverdue ? nowMs + MAX_SYNC_WAIT_MS : request.deadlineMs());
        }
    }

    /** Returns the result for a partition to which nothing was ever written. */
    private static DeleteRecords.Result ofEmpty(long beforeOffset) {
        return beforeOffset == 0 || beforeOffset == -1
                ? new DeleteRecords.Result(Errors.NONE, 0)
                : refused(Errors.OFFSET_OUT_OF_RANGE);
    }

    private DeleteRecords.Result delete(
            Pending asked, int part, HostedPartition partition, long beforeOffset, long nowMs) {
        long highWatermark = partition.leader().highWatermark();
        long target = beforeOffset == -1 ? highWatermark : beforeOffset;
        if (target < 0 || target > highWatermark) {
            return refused(Errors.OFFSET_OUT_OF_RANGE);
        }
        asked.waiting[part] = partition;
        asked.targets[part] = target;
        if (asked.tiered.get(part)) {
            // The first change creates the remote log, which must not start before the local one.
            trimRemoteLog(
                    partition,
                    partition.remote() == null
                            ? Math.max(target, partition.log().logStartOffset())
                            : target);
        } else {
            partition.log().advanceLogStart(target);
            leaders.onLogChanged(partition, nowMs);
        }
        return progress(partition, target, asked.tiered.get(part));
    }

    /**
     * Asks the controller to raise the remote log's start offset, without waiting for a reply. The DeleteRecords
     * request completes when the cluster metadata shows the new offset, and otherwise times out.
     */
    private void trimRemoteLog(HostedPartition partition, long offset) {
        PartitionKey key = partition.key();
        var trim = new ControllerRequest.ChangeRemoteLog(
                key.topicId(), key.partition(), partition.leader().leaderEpoch(), new RemoteChange.Trim(offset));
        controller
                .submit(trim, MAX_SYNC_WAIT_MS)
                .onFailure(bug -> LOG.error("{}: cannot delete remote records", key.topicPartition(), bug));
    }

    /**
     * Returns the current result for one partition. It is REQUEST_TIMED_OUT while the deletion is incomplete, which is
     * what the request gets at its timeout.
     */
    private DeleteRecords.Result progress(HostedPartition partition, long target, boolean isTiered) {
        Errors error = Lookups.check(partition, -1);
        if (error != Errors.NONE) {
            return refused(error);
        }
        try {
            if (TieredLogs.applyRemoteStart(partition)) {
                leaders.onLogChanged(partition, SteadyClock.nowMs());
            }
        } catch (StorageException unreadable) {
            return refused(Errors.KAFKA_STORAGE_ERROR);
        }
        long low = partition.leader().lowWatermark(partition.log().logStartOffset());
        RemoteLog remote = partition.remote();
        if (isTiered) {
            low = Math.min(low, remote == null ? -1 : remote.startOffset());
        }
        boolean isDone = low >= target && partition.log().isStartDurable();
        return new DeleteRecords.Result(isDone ? Errors.NONE : Errors.REQUEST_TIMED_OUT, low);
    }

    private static DeleteRecords.Result refused(Errors error) {
        return new DeleteRecords.Result(error, -1);
    }

    /** Checks the waiting requests, because followers may have advanced or the leader may have changed. */
    void check() {
        if (!pending.isEmpty()) {
            answer(Pending::check);
        }
    }

    /** Answers all waiting requests, because the shard stops. */
    void close() {
        answer(any -> true);
    }

    private void answer(Predicate<Pending> done) {
        pending.removeIf(asked -> {
            boolean isDone = done.test(asked);
            if (isDone) {
                deadlines.cancel(asked);
                asked.answer();
            }
            return isDone;
        });
    }
}
