// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.SharePartition;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Saves the changes of one share partition, one write at a time. Later changes go into the next write. A failed write
 * is retried, and waiting requests get an error after {@link #TIMEOUT_MS}.
 */
final class ShareWriter {

    private static final long TIMEOUT_MS = 10_000;
    private static final long RETRY_BACKOFF_MS = 100;

    private record Waiting(Consumer<Errors> answer, long untilMs) {}

    /** Writes changes to the share coordinator. */
    @FunctionalInterface
    interface Target {
        Future<ShareStateAnswer> write(int stateEpoch, SavedShare changes);
    }

    private final Vertx vertx;
    private final Target target;
    private final Runnable flush;
    private final Consumer<Errors> onRefused;
    private final Consumer<SavedShare> onWritten;
    private List<Waiting> waiting = new ArrayList<>();
    private @Nullable SharePartition state;
    private int stateEpoch;
    private boolean writing;
    private Errors ended = Errors.NONE;

    /**
     * @param flush sends the replies that have been collected
     * @param onRefused receives the error when no more writes are possible
     * @param onWritten receives the saved state after each write
     */
    ShareWriter(
            Vertx vertx, Target target, Runnable flush, Consumer<Errors> onRefused, Consumer<SavedShare> onWritten) {
        this.vertx = vertx;
        this.target = target;
        this.flush = flush;
        this.onRefused = onRefused;
        this.onWritten = onWritten;
    }

    void begin(SharePartition loaded, int epoch) {
        state = loaded;
        stateEpoch = epoch;
    }

    /** Calls back when the changes so far are written. */
    void await(Consumer<Errors> answer) {
        waiting.add(new Waiting(answer, SteadyClock.nowMs() + TIMEOUT_MS));
    }

    boolean isIdle() {
        return !writing && (state == null || !state.isChanged());
    }

    void write() {
        SharePartition share = state;
        if (writing || share == null || !share.isChanged()) {
            return;
        }
        writing = true;
        List<Waiting> covered = waiting;
        waiting = new ArrayList<>();
        SavedShare saved = share.save();
        target.write(stateEpoch, saved).onSuccess(written -> {
            writing = false;
            if (state == null) {
                // This node stopped serving the partition during the write, so fail the acknowledgements. The next
                // leader may have loaded the state before this write, and would then deliver the same records again.
                covered.forEach(each -> each.answer().accept(ended));
            } else if (written.error() == Errors.NONE) {
                covered.forEach(each -> each.answer().accept(Errors.NONE));
                onWritten.accept(saved);
                write();
            } else if (ShareStates.isRetriable(written.error())) {
                share.notSaved();
                keep(covered);
                vertx.setTimer(RETRY_BACKOFF_MS, timer -> write());
            } else {
                waiting.addAll(covered);
                Errors error = written.error();
                onRefused.accept(error);
                end(error);
            }
            flush.run();
        });
    }

    private void keep(List<Waiting> covered) {
        long nowMs = SteadyClock.nowMs();
        for (Waiting each : covered) {
            if (nowMs < each.untilMs()) {
                waiting.add(each);
            } else {
                each.answer().accept(Errors.COORDINATOR_NOT_AVAILABLE);
            }
        }
    }

    /** Stops writing; waiting requests get the error. */
    void end(Errors error) {
        state = null;
        ended = error;
        List<Waiting> covered = waiting;
        waiting = new ArrayList<>();
        covered.forEach(each -> each.answer().accept(error));
    }
}
