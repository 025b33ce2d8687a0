// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.bus.Call;
import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.cluster.bus.ShareCall.Handout;
import io.tailrace.cluster.share.ShareLimits;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Serves one fetch of a member. It visits the partitions in turn until it has enough records, and waits at all of them
 * if none has any.
 *
 * <p>Confined to the context of its verticle.
 */
final class ShareFetcher {

    private final ShareServices services;
    private final Call<?> call;
    private final ShareCall.Fetch fetch;
    private final List<SharePartitionHost> shares;
    private final BiConsumer<ShareFetcher, ShareCall.Fetched> answer;
    private final List<Handout> handouts = new ArrayList<>();

    /** The proof for each partition. One without it hands out nothing, and gets an error after the wait. */
    private final @Nullable Proof[] proofs;

    private int gatesLeft;

    private int next;
    private int records;
    private long bytes;
    private boolean busy;
    private boolean wokenMeanwhile;
    private boolean ended;
    private boolean answered;
    private long timerId = -1;

    /** Null unless the fetch waits for its {@code min.bytes}. */
    private @Nullable MinBytesWait enough;

    private boolean isEnough;

    /** @param shares one for each partition of the fetch, in order */
    ShareFetcher(
            ShareServices services,
            Call<?> call,
            ShareCall.Fetch fetch,
            List<SharePartitionHost> shares,
            BiConsumer<ShareFetcher, ShareCall.Fetched> answer) {
        this.services = services;
        this.isEnough = fetch.minBytes() <= 1;
        this.call = call;
        this.fetch = fetch;
        this.shares = shares;
        this.proofs = new Proof[shares.size()];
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

    /** Returns true if the fetch has ended and accepts no more records. */
    boolean isEnded() {
        return ended;
    }

    void start() {
        shares.forEach(share -> share.await(this));
        busy = true;
        gatesLeft = shares.size() + 1;
        for (int i = 0; i < shares.size(); i++) {
            int index = i;
            shares.get(i)
                    .admit(
                            proof -> {
                                proofs[index] = proof;
                                afterGate();
                            },
                            error -> afterGate());
        }
        afterGate();
    }

    private void afterGate() {
        if (--gatesLeft == 0) {
            busy = false;
            proceed();
        }
    }

    /** Reports that one of its partitions may have records now. */
    void wake() {
        if (busy) {
            wokenMeanwhile = true;
        } else if (!answered && enough == null) {
            next = 0;
            proceed();
        }
    }

    /** Responds with the records acquired so far. */
    void end() {
        ended = true;
        if (!busy) {
            finish();
        }
    }

    private void proceed() {
        if (!isEnough && !ended && waitsForMore()) {
            return;
        }
        while (!ended && next < shares.size() && records < fetch.maxRecords() && bytes < fetch.maxBytes()) {
            SharePartitionHost share = shares.get(next);
            Proof proof = proofs[next];
            if (share.failure() != Errors.NONE) {
                handouts.add(Handout.refused(next, share.failure()));
                next++;
            } else if (proof != null && share.mayHandOut() && !has(next)) {
                busy = true;
                share.handOut(proof, this, next, fetch.maxRecords() - records, (int)
                        Math.min(Integer.MAX_VALUE, fetch.maxBytes() - bytes));
                return;
            } else {
                next++;
            }
        }
        if (!handouts.isEmpty() || ended || SteadyClock.nowMs() >= fetch.deadlineMs()) {
            finish();
        } else if (wokenMeanwhile) {
            wokenMeanwhile = false;
            next = 0;
            proceed();
        } else {
            isEnough = fetch.minBytes() <= 1;
            armDeadline();
        }
    }

    private void armDeadline() {
        if (timerId < 0) {
            timerId = services.vertx()
                    .setTimer(Math.max(1, fetch.deadlineMs() - SteadyClock.nowMs()), late -> onDeadline());
        }
    }

    /** Handles the fetch's deadline: stops waiting for {@code min.bytes}, and responds with the available records. */
    private void onDeadline() {
        timerId = -1;
        if (isEnough) {
            end();
        } else {
            stopWaitingForMore();
            isEnough = true;
            restart();
        }
    }

    private void restart() {
        if (!answered && !busy) {
            next = 0;
            proceed();
        }
    }

    private void stopWaitingForMore() {
        MinBytesWait waiting = enough;
        enough = null;
        if (waiting != null) {
            waiting.end();
        }
    }

    /** Waits for {@code min.bytes}. Returns false if the fetch must continue now. */
    private boolean waitsForMore() {
        if (shares.stream().anyMatch(share -> share.failure() != Errors.NONE)
                || SteadyClock.nowMs() >= fetch.deadlineMs()) {
            return false;
        }
        armDeadline();
        List<Read.Part> parts = shares.stream()
                .flatMap(share -> share.ahead(fetch.minBytes()).stream())
                .toList();
        if (!parts.isEmpty()) {
            MinBytesWait waiting = new MinBytesWait(services, fetch);
            enough = waiting;
            waiting.await(parts).onComplete(there -> {
                if (enough == waiting) {
                    enough = null;
                    isEnough = there.result();
                    restart();
                }
            });
        }
        return true;
    }

    private boolean has(int partition) {
        return handouts.stream().anyMatch(handout -> handout.partition() == partition);
    }

    /** Receives the records of the current partition, and continues with the next. */
    void got(Handout handout) {
        handouts.add(handout);
        handout.acquired().forEach(part -> records += (int) (part.last() - part.first() + 1));
        bytes += handout.to() - handout.from();
        passed();
    }

    /** Leaves the current partition, and continues with the next. */
    void passed() {
        busy = false;
        next++;
        proceed();
    }

    private void finish() {
        if (answered) {
            return;
        }
        answered = true;
        if (timerId >= 0) {
            services.vertx().cancelTimer(timerId);
        }
        stopWaitingForMore();
        shares.forEach(share -> share.leave(this));
        for (int index = 0; index < shares.size(); index++) {
            if (proofs[index] == null && !has(index)) {
                handouts.add(Handout.refused(index, Errors.NOT_LEADER_OR_FOLLOWER));
            }
        }
        ShareLimits limits =
                shares.isEmpty() ? ShareLimits.DEFAULT : shares.get(0).limits();
        answer.accept(this, new ShareCall.Fetched(limits.lockMs(), handouts));
    }
}
