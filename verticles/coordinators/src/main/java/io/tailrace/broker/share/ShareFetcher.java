// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.bus.Call;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.cluster.bus.ShareCall.Handout;
import io.tailrace.cluster.share.ShareLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One fetch of a member: goes through its partitions one after the other until it has enough, and waits at all of them if none has anything.
 *
 * <p>On the context of its verticle.
 */
final class ShareFetcher {

    private final ShareSurroundings around;
    private final Call<?> call;
    private final ShareCall.Fetch fetch;
    private final List<LedShare> shares;
    private final BiConsumer<ShareFetcher, ShareCall.Fetched> answer;
    private final List<Handout> handouts = new ArrayList<>();

    private int next;
    private int records;
    private long bytes;
    private boolean busy;
    private boolean wokenMeanwhile;
    private boolean ended;
    private boolean answered;
    private long timerId = -1;

    /** Null unless it waits for as much as the member asked for. */
    private @Nullable EnoughBytes enough;

    private boolean isEnough;

    /** @param shares one for each partition of the fetch, in order */
    ShareFetcher(
            ShareSurroundings around,
            Call<?> call,
            ShareCall.Fetch fetch,
            List<LedShare> shares,
            BiConsumer<ShareFetcher, ShareCall.Fetched> answer) {
        this.around = around;
        this.isEnough = fetch.minBytes() <= 1;
        this.call = call;
        this.fetch = fetch;
        this.shares = shares;
        this.answer = answer;
    }

    Call<?> call() {
        return call;
    }

    ShareCall.Fetch fetch() {
        return fetch;
    }

    String memberId() {
        return fetch.memberId();
    }

    /** Whether the fetch has ended and takes no more records. */
    boolean isEnded() {
        return ended;
    }

    void start() {
        shares.forEach(share -> share.await(this));
        goOn();
    }

    /** One of its partitions may have something now. */
    void wake() {
        if (busy) {
            wokenMeanwhile = true;
        } else if (!answered && enough == null) {
            next = 0;
            goOn();
        }
    }

    /** Answers with what there is, and takes no more. */
    void end() {
        ended = true;
        if (!busy) {
            finish();
        }
    }

    private void goOn() {
        if (!isEnough && !ended && waitsForMore()) {
            return;
        }
        while (!ended && next < shares.size() && records < fetch.maxRecords() && bytes < fetch.maxBytes()) {
            LedShare share = shares.get(next);
            if (share.failure() != Errors.NONE) {
                handouts.add(Handout.refused(next, share.failure()));
                next++;
            } else if (share.mayHandOut() && !has(next)) {
                busy = true;
                share.handOut(this, next, fetch.maxRecords() - records, (int)
                        Math.min(Integer.MAX_VALUE, fetch.maxBytes() - bytes));
                return;
            } else {
                next++;
            }
        }
        if (!handouts.isEmpty() || ended || System.currentTimeMillis() >= fetch.deadlineMs()) {
            finish();
        } else if (wokenMeanwhile) {
            wokenMeanwhile = false;
            next = 0;
            goOn();
        } else {
            isEnough = fetch.minBytes() <= 1;
            armDeadline();
        }
    }

    private void armDeadline() {
        if (timerId < 0) {
            timerId = around.vertx()
                    .setTimer(Math.max(1, fetch.deadlineMs() - System.currentTimeMillis()), late -> onDeadline());
        }
    }

    /** At the deadline the fetch returns the records that are available. */
    private void onDeadline() {
        timerId = -1;
        if (isEnough) {
            end();
        } else {
            stopWaitingForMore();
            isEnough = true;
            goOnFromTheBeginning();
        }
    }

    private void goOnFromTheBeginning() {
        if (!answered && !busy) {
            next = 0;
            goOn();
        }
    }

    private void stopWaitingForMore() {
        EnoughBytes waiting = enough;
        enough = null;
        if (waiting != null) {
            waiting.end();
        }
    }

    /** Returns whether to go on later. */
    private boolean waitsForMore() {
        if (shares.stream().anyMatch(share -> share.failure() != Errors.NONE)
                || System.currentTimeMillis() >= fetch.deadlineMs()) {
            return false;
        }
        armDeadline();
        List<Read.Part> parts = shares.stream()
                .flatMap(share -> share.ahead(fetch.minBytes()).stream())
                .toList();
        if (!parts.isEmpty()) {
            EnoughBytes waiting = new EnoughBytes(around, fetch);
            enough = waiting;
            waiting.await(parts).onComplete(there -> {
                if (enough == waiting) {
                    enough = null;
                    isEnough = there.result();
                    goOnFromTheBeginning();
                }
            });
        }
        return true;
    }

    private boolean has(int partition) {
        return handouts.stream().anyMatch(handout -> handout.partition() == partition);
    }

    /** A partition has handed something out. */
    void got(Handout handout) {
        handouts.add(handout);
        handout.acquired().forEach(part -> records += (int) (part.last() - part.first() + 1));
        bytes += handout.to() - handout.from();
        passed();
    }

    /** A partition had nothing after all. */
    void passed() {
        busy = false;
        next++;
        goOn();
    }

    private void finish() {
        if (answered) {
            return;
        }
        answered = true;
        if (timerId >= 0) {
            around.vertx().cancelTimer(timerId);
        }
        stopWaitingForMore();
        shares.forEach(share -> share.leave(this));
        ShareLimits limits =
                shares.isEmpty() ? ShareLimits.DEFAULT : shares.get(0).limits();
        answer.accept(this, new ShareCall.Fetched(limits.lockMs(), handouts));
    }
}
