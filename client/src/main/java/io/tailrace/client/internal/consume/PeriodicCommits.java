// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits acknowledged records once a second and on request, with one commit in flight at a time. It runs only on the
 * client's context.
 */
final class PeriodicCommits {

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.RegularCommits");
    private static final long PERIOD_MS = 1_000;

    private final Vertx vertx;
    private final String group;
    private final Duration stallTimeout;
    private final Supplier<Map<TopicPartition, AckLedger>> ledgers;
    private final Function<Map<TopicPartition, AckLedger>, Future<Void>> commit;
    private long timer = -1;
    private boolean isCommitting;

    /** The last logged error, so that a repeated error is not logged every second. */
    private String lastRefusal = "";

    /**
     * The promise of the next commit. Callers that arrive during a commit wait for it, because the running commit may
     * not include their records.
     */
    private @Nullable Promise<Void> next;

    /** @param ledgers supplies the ledgers of the owned partitions */
    PeriodicCommits(
            Vertx vertx,
            String group,
            Duration stallTimeout,
            Supplier<Map<TopicPartition, AckLedger>> ledgers,
            Function<Map<TopicPartition, AckLedger>, Future<Void>> commit) {
        this.vertx = vertx;
        this.group = group;
        this.stallTimeout = stallTimeout;
        this.ledgers = ledgers;
        this.commit = commit;
    }

    void begin() {
        timer = vertx.setPeriodic(PERIOD_MS, due -> commitRegularly());
    }

    void end() {
        vertx.cancelTimer(timer);
    }

    private void commitRegularly() {
        logStalls();
        if (isCommitting) {
            return;
        }
        commitNow().onFailure(failure -> {
            if (!Retries.isRetriable(failure) && !failure.toString().equals(lastRefusal)) {
                lastRefusal = failure.toString();
                log.warn("group {} does not store the offsets of this member: {}", group, lastRefusal);
            }
        });
    }

    private void logStalls() {
        long nowMs = SteadyClock.nowMs();
        ledgers.get().forEach((partition, ledger) -> {
            if (ledger.isStuck(nowMs, stallTimeout.toMillis())) {
                log.warn(
                        "group {}: offset {} of {} has not been acknowledged for {}; the committed offset cannot pass it",
                        group,
                        ledger.position(),
                        partition,
                        stallTimeout.toSeconds() == 60 ? "a minute" : stallTimeout.toSeconds() + " s");
            }
        });
    }

    /** Commits all records that are acknowledged at the time of the call. */
    Future<Void> commitNow() {
        if (isCommitting) {
            Promise<Void> later = next == null ? Promise.promise() : next;
            next = later;
            return later.future();
        }
        isCommitting = true;
        return commit.apply(ledgers.get()).onComplete(done -> {
            isCommitting = false;
            Promise<Void> later = next;
            next = null;
            if (later != null) {
                commitNow().onSuccess(later::complete).onFailure(later::fail);
            }
        });
    }

    /**
     * Handles a failed commit. If the partition is lost, the result is success if the offset was committed anyway, and
     * otherwise a {@link CommitFailedException}, even if the client has closed since.
     */
    static Future<Void> late(Throwable failure, TopicPartition partition, AckLedger ledger, long end) {
        if (!ledger.isLost() || failure instanceof CommitFailedException) {
            return Future.failedFuture(failure);
        }
        return ledger.isCommitted(end) ? Future.succeededFuture() : Future.failedFuture(partitionLost(partition, end));
    }

    /** Commits, and fails unless the group then has all offsets before the end. */
    Future<Void> commitNow(TopicPartition partition, AckLedger ledger, long end) {
        return commitNow().compose(done -> {
            if (ledger.isCommitted(end)) {
                return Future.succeededFuture();
            }
            return Future.failedFuture(
                    ledger.isLost()
                            ? partitionLost(partition, end)
                            : new RetriableCommitFailedException(
                                    "a transaction is committing the offset of " + partition));
        });
    }

    private static CommitFailedException partitionLost(TopicPartition partition, long end) {
        return new CommitFailedException(partition + " went to another member, or the stream ended, before offset "
                + (end - 1) + " was committed; the record is delivered again");
    }
}
