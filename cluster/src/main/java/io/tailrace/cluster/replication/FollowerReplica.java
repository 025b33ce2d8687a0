// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.machine.Machine;
import io.tailrace.log.epoch.EpochEnd;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The follower's side of one partition: decides what to fetch, and how to apply the response.
 *
 * <p><b>Intuition.</b> A follower makes its log a copy of the leader's, byte for byte. It fetches at its log end, and
 * sends the epoch of its last record. If the leader's log has that record too, everything before it is the same (two
 * leaders never write in one epoch), and the answer holds what comes next. If not, the answer says where the leader's
 * history leaves the follower's, and the follower drops what is beyond (KIP-101, KIP-279, KIP-595). It never truncates
 * for another reason: not to the high watermark, not at start. {@link Coverage} says when a compacted log must be emptied.
 *
 * <p><b>A position has two offsets</b>: the end of the log, where the next records belong, and the end of the durable
 * records, which the leader counts towards the high watermark. The next fetch waits until both are equal, unless the host
 * pipelines it ({@link FollowerWindow}).
 *
 * <p><b>Divergence goes first.</b> The rest of a response that reports divergence is ignored: its high watermark belongs to
 * records that this replica does not have (KAFKA-14704). After truncating, the follower fetches again until the histories meet;
 * each round goes back by at least one epoch.
 *
 * <p><b>Every epoch is checked.</b> Each fetch checks for divergence, including the first one in each epoch, even with the same
 * leader (KAFKA-7164). A response is matched with the requested position; one that is late, repeated or from another epoch is
 * dropped.
 *
 * <table>
 * <caption>States</caption>
 * <tr><td>idle</td><td>no leader; entered at the start and by {@code Unfollowed}; left by {@code Followed}</td></tr>
 * <tr><td>syncing</td><td>something written is not durable; left by {@code Synced} when all is, or by {@code Pipelined}</td></tr>
 * <tr><td>ready</td><td>{@link #position} may be sent, once any backoff has ended</td></tr>
 * <tr><td>asked</td><td>a fetch is in flight; left by its response or its failure</td></tr>
 * </table>
 */
public final class FollowerReplica implements Machine<FollowerEvent, FollowerEffect> {

    /** The pause after an error, like {@code replica.fetch.backoff.ms}. Most errors end when newer metadata arrives. */
    static final long BACKOFF_MS = 200;

    /** The first pause for a leader that has not learned of its election yet. */
    private static final long MIN_BACKOFF_MS = 10;

    private enum State {
        IDLE,
        SYNCING,
        READY,
        ASKED
    }

    private final FollowerLog log;
    private final HighWatermark highWatermark;
    private State state = State.IDLE;
    private int leaderId = -1;
    private int leaderEpoch = -1;
    private long followedMs;
    private long readyAtMs;
    private @Nullable FetchPosition asked;
    private long askedMs;

    /** The durable end offset that this follower reported to the leader in its last fetch. */
    private long reportedSyncedOffset = Long.MAX_VALUE;

    /**
     * The high watermark and log start offset from the leader's last response. The follower adopts them once it has
     * written the records of that response.
     */
    private long leaderHighWatermark = -1;

    private long leaderLogStart = -1;

    /** The epoch of the last leader that has accepted a fetch position. */
    private int servedEpoch = -1;

    /**
     * @param highWatermark shared with this partition's {@link LeaderReplica}
     */
    public FollowerReplica(FollowerLog log, HighWatermark highWatermark) {
        this.log = log;
        this.highWatermark = highWatermark;
    }

    /** Returns the node that is followed, or -1. */
    public int leaderId() {
        return state == State.IDLE ? -1 : leaderId;
    }

    /** Returns the epoch of the leader last followed, or -1. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the log start offset in the last response of a leader, or -1. */
    public long leaderLogStart() {
        return leaderLogStart;
    }

    /** Returns true if the current leader has accepted a fetch position, which shows that it has begun to lead. */
    public boolean isServed() {
        return isFollowing() && servedEpoch == leaderEpoch;
    }

    public boolean isFollowing() {
        return state != State.IDLE;
    }

    /**
     * Returns NONE if a consumer with this leader epoch may read from this follower (KIP-392). Epoch -1 skips the
     * comparison.
     */
    public Errors check(int requestedEpoch) {
        if (!isFollowing()) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (requestedEpoch < 0 || requestedEpoch == leaderEpoch) {
            return Errors.NONE;
        }
        return requestedEpoch < leaderEpoch ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH;
    }

    /** Returns true if the next fetch must wait until the fetched records are appended and synced. */
    public boolean isSyncing() {
        return state == State.SYNCING;
    }

    /**
     * Returns true if this follower has written records that it has not synced yet. The leader cannot commit them until
     * it has.
     */
    public boolean owesSync() {
        return isFollowing() && hasUnsynced();
    }

    /**
     * Returns true if more records have become durable since the last fetch, and no backoff keeps the follower from
     * reporting that to the leader.
     */
    public boolean hasUnreportedSync(long nowMs) {
        return nowMs >= readyAtMs && log.durableEndOffset() > reportedSyncedOffset;
    }

    /** Returns true if a fetch of this partition was sent to the leader and has not been answered yet. */
    public boolean isAsking() {
        return state == State.ASKED;
    }

    /** Returns the position of the fetch that awaits the leader's response, or null if there is none. */
    public @Nullable FetchPosition asked() {
        return asked;
    }

    /**
     * Returns the offsets and epoch for the next fetch request, or empty while a response, a sync or a backoff is
     * pending.
     */
    public Optional<FetchPosition> position(long nowMs) {
        if (state != State.READY || nowMs < readyAtMs) {
            return Optional.empty();
        }
        return Optional.of(new FetchPosition(
                leaderEpoch, log.logEndOffset(), log.latestEpoch(), log.logStartOffset(), log.durableEndOffset()));
    }

    /**
     * Returns the time from which the next fetch may be sent, which is the end of any backoff. Returns Long.MAX_VALUE
     * while the follower is idle, or waits for a response or a sync.
     */
    public long readyAtMs() {
        return state == State.READY ? readyAtMs : Long.MAX_VALUE;
    }

    @Override
    public List<FollowerEffect> step(FollowerEvent event, long nowMs) {
        long highWatermarkBefore = highWatermark.offset();
        List<FollowerEffect> effects = handle(event, nowMs);
        assert checkInvariants(
                effects, event instanceof FollowerEvent.StepFailed ? highWatermark.offset() : highWatermarkBefore);
        return effects;
    }

    /** Asserts what holds after each step. Returns true, so that it can be called under {@code assert}. */
    private boolean checkInvariants(List<FollowerEffect> effects, long highWatermarkBefore) {
        assert (state == State.ASKED) == (asked != null) : "the state is " + state + ", but the fetch is " + asked;
        assert asked == null || asked.leaderEpoch() == leaderEpoch : asked + " is not of epoch " + leaderEpoch;
        assert state != State.IDLE || effects.isEmpty() : "a replica that follows nobody requests " + effects;
        long committed = highWatermark.offset();
        long end = Long.MAX_VALUE; // where the effects cut the log
        for (FollowerEffect effect : effects) {
            if (effect instanceof FollowerEffect.Truncate truncate) {
                end = truncate.offset();
            } else if (effect instanceof FollowerEffect.RestartAt restart) {
                end = restart.offset();
            } else if (effect instanceof FollowerEffect.AdvanceLogStart start) {
                assert start.offset() <= committed : start + " deletes records above the high watermark " + committed;
            } else if (effect instanceof FollowerEffect.Append || effect instanceof FollowerEffect.Sync) {
                assert state == State.SYNCING : "the follower does not wait for " + effect;
            }
        }
        if (end != Long.MAX_VALUE) {
            assert committed <= end : "the high watermark " + committed + " is above the cut at " + end;
        } else if (committed != highWatermarkBefore) {
            assert committed > highWatermarkBefore : "the high watermark fell without a truncation";
            assert committed <= leaderHighWatermark && committed <= log.logEndOffset()
                    : "the high watermark " + committed + " is above the leader's, or above the log end";
        }
        return true;
    }

    private List<FollowerEffect> handle(FollowerEvent event, long nowMs) {
        return switch (event) {
            case FollowerEvent.Followed followed -> onFollowed(followed, nowMs);
            case FollowerEvent.Unfollowed unfollowed -> {
                state = State.IDLE;
                asked = null;
                yield List.of();
            }
            case FollowerEvent.Asked sent -> onAsked(sent.position(), nowMs);
            case FollowerEvent.Answered answered ->
                isAwaited(answered.position()) ? onAnswer(answered.position(), answered.answer(), nowMs) : List.of();
            case FollowerEvent.Unanswered unanswered -> isAwaited(unanswered.position()) ? pause(nowMs) : List.of();
            case FollowerEvent.Recalled recalled -> {
                if (state == State.ASKED) {
                    asked = null;
                    readyAtMs = nowMs;
                    state = State.READY;
                }
                yield List.of();
            }
            case FollowerEvent.Written written -> onWritten();
            case FollowerEvent.AppendRefused refused -> pause(nowMs);
            case FollowerEvent.StepFailed failed -> onStepFailed(failed.highWatermark(), nowMs);
            case FollowerEvent.Synced synced -> state == State.SYNCING ? settle() : List.of();
            case FollowerEvent.Pipelined pipelined -> {
                if (state == State.SYNCING) {
                    state = State.READY;
                }
                yield List.of();
            }
        };
    }

    private List<FollowerEffect> onFollowed(FollowerEvent.Followed followed, long nowMs) {
        if (followed.leaderEpoch() < leaderEpoch || (followed.leaderEpoch() == leaderEpoch && isFollowing())) {
            return List.of();
        }
        leaderId = followed.leaderId();
        leaderEpoch = followed.leaderEpoch();
        followedMs = nowMs;
        reportedSyncedOffset = Long.MAX_VALUE;
        asked = null;
        readyAtMs = nowMs;
        state = State.SYNCING;
        return settle();
    }

    private boolean hasUnsynced() {
        return log.durableEndOffset() < log.logEndOffset();
    }

    /** Becomes ready to fetch, or first requests a sync if the log has unsynced records. */
    private List<FollowerEffect> settle() {
        if (hasUnsynced()) {
            state = State.SYNCING;
            return List.of(new FollowerEffect.Sync());
        }
        state = State.READY;
        return List.of();
    }

    private List<FollowerEffect> onAsked(FetchPosition position, long nowMs) {
        if (state == State.READY && position.leaderEpoch() == leaderEpoch) {
            asked = position;
            askedMs = nowMs;
            reportedSyncedOffset = position.syncedOffset();
            state = State.ASKED;
        }
        return List.of();
    }

    /** Returns when the last fetch was sent. */
    public long askedMs() {
        return askedMs;
    }

    /** Returns true if a response to this position would be applied. */
    public boolean isAwaited(FetchPosition position) {
        return state == State.ASKED && asked != null && position.hasSameOffsets(asked);
    }

    private List<FollowerEffect> pause(long nowMs) {
        return pause(BACKOFF_MS, nowMs);
    }

    private List<FollowerEffect> pause(long durationMs, long nowMs) {
        if (state == State.IDLE) {
            return List.of();
        }
        asked = null;
        readyAtMs = nowMs + durationMs;
        return settle();
    }

    /** Takes back a high watermark that assumed a restart of the log, or a new log start, which has not happened. */
    private List<FollowerEffect> onStepFailed(long highWatermarkBefore, long nowMs) {
        highWatermark.truncateTo(highWatermarkBefore);
        highWatermark.advanceTo(log.logStartOffset());
        return pause(nowMs);
    }

    private List<FollowerEffect> onAnswer(FetchPosition position, FetchAnswer answer, long nowMs) {
        if (answer.error() == Errors.OFFSET_OUT_OF_RANGE) {
            return answer.logStartOffset() < 0 ? pause(nowMs) : onOutOfRange(answer, nowMs);
        }
        if (answer.error() == Errors.NOT_LEADER_OR_FOLLOWER || answer.error() == Errors.UNKNOWN_LEADER_EPOCH) {
            // A follower often learns of an election just before the leader, whose producers then wait for this pause.
            return pause(Math.clamp(nowMs - followedMs, MIN_BACKOFF_MS, BACKOFF_MS), nowMs);
        }
        if (answer.error() != Errors.NONE) {
            return pause(nowMs);
        }
        asked = null;
        readyAtMs = nowMs;
        EpochEnd diverging = answer.diverging();
        if (diverging != null) {
            return onDivergence(diverging, position);
        }
        leaderHighWatermark = answer.highWatermark();
        leaderLogStart = answer.logStartOffset();
        servedEpoch = leaderEpoch;
        if (answer.recordsBaseOffset() < 0) {
            return follow();
        }
        List<FollowerEffect> effects = new ArrayList<>();
        if (answer.recordsBaseOffset() < log.logEndOffset()) {
            if (log.logStartOffset() < log.logEndOffset()) {
                // A correct leader never sends a batch that overlaps the records of the follower.
                return pause(nowMs);
            }
            restartAt(answer.recordsBaseOffset(), effects); // the log must start at a batch boundary
        }
        state = State.SYNCING;
        effects.add(new FollowerEffect.Append());
        return effects;
    }

    /**
     * Truncates the log after the leader has reported a divergence. The new end is the smaller of the diverging epoch's
     * end offsets on the leader and on this follower. If this follower lacks that epoch, it is the end of the previous
     * local epoch.
     */
    private List<FollowerEffect> onDivergence(EpochEnd leaders, FetchPosition position) {
        EpochEnd ours = log.epochEnd(leaders.epoch());
        long offset = !ours.isDefined()
                ? Math.min(leaders.endOffset(), position.fetchOffset())
                : ours.epoch() == leaders.epoch() ? Math.min(ours.endOffset(), leaders.endOffset()) : ours.endOffset();
        List<FollowerEffect> effects = new ArrayList<>();
        if (offset < log.logStartOffset()) {
            restartAt(Math.clamp(offset, 0, log.orderedStartOffset()), effects); // also copies a lost start again
        } else {
            boolean below = highWatermark.truncateTo(offset);
            effects.add(new FollowerEffect.Truncate(offset, below));
        }
        state = State.READY;
        return effects;
    }

    /** Restarts the log at the leader's log start, because the two logs have no common range. */
    private List<FollowerEffect> onOutOfRange(FetchAnswer answer, long nowMs) {
        asked = null;
        readyAtMs = nowMs;
        state = State.READY;
        List<FollowerEffect> effects = new ArrayList<>();
        restartAt(answer.logStartOffset(), effects);
        return effects;
    }

    private void restartAt(long offset, List<FollowerEffect> effects) {
        boolean below = highWatermark.truncateTo(offset) && log.logStartOffset() < log.logEndOffset();
        effects.add(new FollowerEffect.RestartAt(offset, below));
        if (highWatermark.advanceTo(offset)) {
            effects.add(new FollowerEffect.AdvanceHighWatermark(offset));
        }
    }

    private List<FollowerEffect> onWritten() {
        return state == State.SYNCING ? follow() : List.of();
    }

    /** Adopts the leader's high watermark and log start offset, as far as the local log reaches. */
    private List<FollowerEffect> follow() {
        List<FollowerEffect> effects = new ArrayList<>();
        long known = Math.min(leaderHighWatermark, log.logEndOffset());
        boolean advanced = highWatermark.advanceTo(known);
        long start = Math.min(leaderLogStart, highWatermark.offset());
        if (start > log.logStartOffset()) {
            // Raise the log start offset before the high watermark. Local records below the leader's log start were
            // never checked against the leader's, so consumers must not see them.
            effects.add(new FollowerEffect.AdvanceLogStart(start));
        }
        if (advanced) {
            effects.add(new FollowerEffect.AdvanceHighWatermark(known));
        }
        effects.addAll(settle());
        return effects;
    }
}
