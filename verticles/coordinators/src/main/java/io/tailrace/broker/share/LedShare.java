// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.time.SteadyClock;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.tailrace.cluster.bus.ShareCall.Handout;
import io.tailrace.cluster.share.Acknowledgement;
import io.tailrace.cluster.share.AcquiredRecords;
import io.tailrace.cluster.share.Lock;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareLimits;
import io.tailrace.cluster.share.SharePartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link SharePartition} of one group and one partition that this node leads. It reads the log, saves changes and
 * supplies the time.
 *
 * <p>One read and one write at a time, on the context of its verticle. Once it has {@linkplain #failure failed} it stays
 * unusable, and the next request creates a new one.
 */
final class LedShare {

    private static final Logger LOG = LoggerFactory.getLogger(LedShare.class);

    /** Most bytes of one read. */
    private static final int READ_BYTES = 1 << 20;

    /** How long the log is watched for new records; after that only while a fetch waits. */
    private static final long WATCH_MS = 30_000;

    private static final long AGAIN_MS = 100;

    private final ShareSurroundings around;
    private final ShareKey key;
    private final PartitionKey partition;
    private final int leaderEpoch;
    private final Consumer<LedShare> onFailure;

    private final Set<ShareFetcher> waiting = new LinkedHashSet<>();
    private final Set<String> members = new HashSet<>();
    private final ShareWriter writer;
    private @Nullable SharePartition state;
    private Errors failure = Errors.NONE;
    private boolean reading;
    private @Nullable DeadLetters deadLetters;

    /** Up to where the log was seen to have nothing; whatever comes back before it may be handed out. */
    private long seenTo = Long.MAX_VALUE;

    private @Nullable ReadGate watching;
    private long expiryTimer = -1;
    private long expiryAtMs = Long.MAX_VALUE;

    /** @param onFailure called once */
    LedShare(
            ShareSurroundings around,
            ShareKey key,
            PartitionKey partition,
            int leaderEpoch,
            Consumer<LedShare> onFailure) {
        this.around = around;
        this.key = key;
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.onFailure = onFailure;
        this.writer = new ShareWriter(
                around.vertx(),
                (stateEpoch, changes) -> around.states().write(key, stateEpoch, leaderEpoch, changes),
                around.flush(),
                this::fail,
                this::written);
    }

    ShareKey key() {
        return key;
    }

    PartitionKey partition() {
        return partition;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /** Why no more records are delivered here; NONE while it works. */
    Errors failure() {
        return failure;
    }

    ShareLimits limits() {
        return around.limits(key.groupId());
    }

    /** Reads where the group is, or decides where it begins. */
    void load() {
        around.states().read(key, leaderEpoch).onSuccess(read -> {
            if (failure != Errors.NONE) {
                return;
            }
            if (ShareStates.isPassing(read.error())) {
                again(this::load);
            } else if (read.error() != Errors.NONE) {
                fail(read.error());
            } else if (read.saved().startOffset() == SavedShare.UNDECIDED) {
                begin(read.stateEpoch());
            } else {
                serve(read.stateEpoch(), read.saved());
            }
        });
    }

    /** A group's start is decided once and saved before any member reads, so the next leader does not decide again. */
    private void begin(int stateEpoch) {
        around.beginning(partition, key.groupId(), leaderEpoch).onComplete(found -> {
            if (failure != Errors.NONE) {
                return;
            }
            if (found.failed()) {
                again(this::load);
                return;
            }
            SavedShare first = SavedShare.startingAt(found.result());
            around.states().write(key, stateEpoch, leaderEpoch, first).onSuccess(written -> {
                if (failure == Errors.NONE) {
                    if (written.error() == Errors.NONE) {
                        serve(stateEpoch, first);
                    } else {
                        again(this::load);
                    }
                }
            });
        });
    }

    private void again(Runnable what) {
        around.vertx().setTimer(AGAIN_MS, rang -> {
            if (failure == Errors.NONE) {
                what.run();
            }
        });
    }

    private void serve(int stateEpoch, SavedShare saved) {
        SharePartition loaded = new SharePartition(saved, around.isByKey(key.groupId()));
        state = loaded;
        writer.begin(loaded, stateEpoch);
        DeadLetters letters =
                new DeadLetters(around, key, new LeaderClaim(partition, leaderEpoch), loaded, this::changed);
        deadLetters = letters;
        letters.takeOver(saved);
        wakeWaiting();
    }

    /** Whether the group has chosen another order since this was loaded. */
    boolean isOutdated() {
        SharePartition share = state;
        return share != null && share.isByKey() != around.isByKey(key.groupId());
    }

    private void written(SavedShare saved) {
        SharePartition share = state;
        if (share != null && share.saved()) {
            wakeIfWorthIt();
        }
        DeadLetters letters = deadLetters;
        if (letters != null) {
            letters.written(saved);
        }
    }

    // Registers a waiting fetch.

    void await(ShareFetcher fetcher) {
        waiting.add(fetcher);
        members.add(fetcher.memberId());
    }

    void leave(ShareFetcher fetcher) {
        waiting.remove(fetcher);
    }

    private void wakeWaiting() {
        List.copyOf(waiting).forEach(ShareFetcher::wake);
    }

    // Handing out.

    /** Where to look for more records; empty while none could be delivered. */
    Optional<Read.Part> ahead(int maxBytes) {
        SharePartition share = state;
        return share == null || failure != Errors.NONE || share.nextOffset() == Long.MAX_VALUE
                ? Optional.empty()
                : Optional.of(new Read.Part(partition, share.nextOffset(), maxBytes, leaderEpoch, -1));
    }

    /** Whether it is worth asking for records now. After a no, the waiting fetch is woken when that changes. */
    boolean mayHandOut() {
        SharePartition share = state;
        return share != null && !reading && share.room(1, limits()) > 0 && share.nextOffset() < seenTo;
    }

    /** Reads the log and hands records out; the fetcher hears of it in any case. */
    void handOut(ShareFetcher to, int index, int maxRecords, int maxBytes) {
        SharePartition share = state;
        if (share == null) {
            to.passed();
            return;
        }
        reading = true;
        long from = share.nextOffset();
        Read read = new Read(
                around.isolation(key.groupId()),
                0,
                new ReadGate(0),
                new ByteBudget(Math.min(maxBytes, READ_BYTES)),
                List.of(new Read.Part(partition, from, Math.min(maxBytes, READ_BYTES), leaderEpoch, -1)));
        around.bus().ask(around.bus().shardOf(partition), read).onComplete(reply -> {
            if (reply.failed()) {
                reading = false;
                fail(BusException.errorOf(reply.cause()));
                to.passed();
                return;
            }
            onRead(share, from, reply.result().results().get(0), to, index, maxRecords);
        });
    }

    private void onRead(
            SharePartition share, long from, Read.Result result, ShareFetcher to, int index, int maxRecords) {
        if (result.logStartOffset() > from) {
            share.logStartsAt(result.logStartOffset());
        }
        if (failure != Errors.NONE || to.isEnded() || result.records().isEmpty()) {
            result.records().release();
            reading = false;
            if (failure == Errors.NONE && !to.isEnded()) {
                onNothing(share, from, result);
            }
            changed();
            to.passed();
            return;
        }
        long last = share.offsetOfNext(share.room(maxRecords, limits()));
        long keysFrom = share.keysKnownTo();
        around.context()
                .executeBlocking(() -> BatchFinder.find(result, last, keysFrom), false)
                .onComplete(found -> {
                    reading = false;
                    if (found.failed()) {
                        LOG.warn(
                                "{} cannot be read for group={}",
                                partition.topicPartition(),
                                key.groupId(),
                                found.cause());
                        result.records().release();
                        fail(Errors.KAFKA_STORAGE_ERROR);
                        to.passed();
                    } else {
                        give(share, from, result, found.result(), to, index, maxRecords);
                    }
                });
    }

    private void give(
            SharePartition share,
            long from,
            Read.Result result,
            List<BatchFinder.Placed> found,
            ShareFetcher to,
            int index,
            int maxRecords) {
        List<AcquiredRecords> acquired = failure != Errors.NONE || to.isEnded()
                ? List.of()
                : share.acquire(
                        to.memberId(),
                        from,
                        found.stream().map(BatchFinder.Placed::batch).toList(),
                        maxRecords,
                        to.fetch().exact(),
                        limits(),
                        SteadyClock.nowMs());
        if (acquired.isEmpty()) {
            result.records().release();
            changed();
            // There were only markers, say: what comes behind them is to be looked at.
            if (share.nextOffset() > from && failure == Errors.NONE && !to.isEnded() && mayHandOut()) {
                handOut(to, index, maxRecords, READ_BYTES);
            } else {
                to.passed();
            }
            return;
        }
        long first = acquired.getFirst().first();
        long last = acquired.getLast().last();
        int fromByte = 0;
        int toByte = 0;
        for (BatchFinder.Placed each : found) {
            fromByte = each.batch().last() < first ? each.to() : fromByte;
            toByte = each.batch().first() <= last ? each.to() : toByte;
        }
        armExpiry();
        changed();
        to.got(new Handout(index, Errors.NONE, result.records(), fromByte, toByte, acquired));
    }

    private void onNothing(SharePartition share, long from, Read.Result result) {
        switch (result.error()) {
            case NONE -> {
                long end = around.isolation(key.groupId()) == Isolation.READ_COMMITTED
                        ? result.lastStableOffset()
                        : result.highWatermark();
                // Compaction has taken what was there.
                share.nothingBetween(from, end - 1);
                seenTo = Math.max(from, end);
                watch();
            }
            case OFFSET_OUT_OF_RANGE -> {
                if (share.nextOffset() <= from) {
                    // The log was truncated and will grow again.
                    seenTo = from;
                    again(this::lookAgain);
                }
            }
            case UNKNOWN_LEADER_EPOCH -> {
                // This node's log has yet to hear that it leads.
                seenTo = from;
                again(this::lookAgain);
            }
            default -> fail(result.error());
        }
    }

    private void lookAgain() {
        seenTo = Long.MAX_VALUE;
        wakeWaiting();
    }

    /** Waits for records behind those that were seen. */
    private void watch() {
        if (watching != null) {
            return;
        }
        ReadGate gate = new ReadGate(1);
        watching = gate;
        Read read = new Read(
                around.isolation(key.groupId()),
                System.currentTimeMillis() + WATCH_MS,
                gate,
                new ByteBudget(1),
                List.of(new Read.Part(partition, seenTo, 1, leaderEpoch, -1)));
        around.bus().ask(around.bus().shardOf(partition), read).onComplete(reply -> {
            watching = null;
            if (reply.succeeded()) {
                reply.result().results().get(0).records().release();
            }
            if (failure == Errors.NONE) {
                lookAgain();
            }
        });
    }

    // What members say.

    /** @param answer called when it is durable, or with the error */
    void acknowledge(String member, List<Acknowledgement> said, Consumer<Errors> answer) {
        SharePartition share = state;
        if (failure != Errors.NONE || share == null) {
            // No member has acquired anything here yet.
            answer.accept(failure == Errors.NONE ? Errors.INVALID_RECORD_STATE : failure);
            return;
        }
        Errors error = share.acknowledge(member, said, limits(), SteadyClock.nowMs());
        if (error == Errors.NONE && share.isChanged()) {
            writer.await(answer);
        } else {
            answer.accept(error);
        }
        changed();
    }

    /** A member's session has ended. Returns whether it was the last one. */
    boolean release(String member) {
        SharePartition share = state;
        if (share != null && share.release(member, limits(), SteadyClock.nowMs())) {
            changed();
        }
        members.remove(member);
        return members.isEmpty();
    }

    /** Something may be to be written, and to be handed out. */
    private void changed() {
        writer.write();
        if (limits().pauseMs() > 0) {
            armExpiry();
        }
        wakeIfWorthIt();
    }

    private void wakeIfWorthIt() {
        if (!waiting.isEmpty() && mayHandOut()) {
            // Not within this call, so that the caller continues first.
            around.context().runOnContext(later -> wakeWaiting());
        }
    }

    /** Locks end in the order in which they began, but pauses are shorter. */
    private void armExpiry() {
        SharePartition share = state;
        if (share == null || failure != Errors.NONE || (expiryTimer >= 0 && limits().pauseMs() == 0)) {
            return;
        }
        long atMs = share.nextExpiryMs();
        if (atMs < expiryAtMs) {
            around.vertx().cancelTimer(expiryTimer);
            expiryAtMs = atMs;
            expiryTimer = around.vertx().setTimer(Math.max(1, atMs - SteadyClock.nowMs()), rang -> {
                expiryTimer = -1;
                expiryAtMs = Long.MAX_VALUE;
                if (failure == Errors.NONE) {
                    if (share.expire(limits(), SteadyClock.nowMs())) {
                        changed();
                    }
                    armExpiry();
                }
            });
        }
    }

    List<Lock> locks() {
        SharePartition share = state;
        return share == null
                ? List.of()
                : share.locks().stream()
                        .map(lock -> new Lock(
                                lock.first(),
                                lock.last(),
                                lock.memberId(),
                                lock.deliveries(),
                                SteadyClock.toSystemMs(lock.sinceMs()),
                                SteadyClock.toSystemMs(lock.untilMs())))
                        .toList();
    }

    boolean hasMembers() {
        return !members.isEmpty();
    }

    /** Whether it can be left without a loss: whatever was decided is written, and so are the dead letters. */
    boolean isIdle() {
        return waiting.isEmpty() && !reading && writer.isIdle() && (deadLetters == null || deadLetters.isIdle());
    }

    /** Nothing more is decided here. */
    void fail(Errors error) {
        if (failure != Errors.NONE) {
            return;
        }
        failure = switch (error) {
            case FENCED_LEADER_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            case FENCED_STATE_EPOCH, INVALID_REQUEST -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            default -> error;
        };
        if (expiryTimer >= 0) {
            around.vertx().cancelTimer(expiryTimer);
        }
        ReadGate gate = watching;
        if (gate != null) {
            around.bus()
                    .ask(around.bus().shardOf(partition), new ReleaseRead(gate))
                    .onFailure(gone -> LOG.debug("{} is not there any more", partition.topicPartition()));
        }
        DeadLetters letters = deadLetters;
        if (letters != null) {
            letters.end();
        }
        writer.end(failure);
        onFailure.accept(this);
        new ArrayList<>(waiting).forEach(ShareFetcher::wake);
    }
}
