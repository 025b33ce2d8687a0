// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.JournaledCell;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The common part of consumer, streams and share groups: members, epochs and target assignments as stored in the log.
 * The coordinator assigns, and each member converges on its target independently.
 *
 * <p>There are three epochs. The group epoch is bumped when the members, their subscriptions or the topics change. The
 * target epoch is the group epoch for which the target assignment was computed. A member's own epoch advances to the
 * target epoch once it has revoked what it must give up.
 *
 * @param <M> members
 * @param <T> the target assignment of a member
 */
public abstract class ModernGroup<M extends ModernGroup.Member, T> implements Group {

    /** The first OffsetCommit version whose clients know the error codes for member epochs. */
    private static final int FIRST_COMMIT_WITH_EPOCHS = 9;

    /** A member. Immutable. */
    public interface Member {

        String memberId();

        /** Returns the epoch of the member's next heartbeat. */
        int memberEpoch();

        /** Returns the previous epoch, which the member still uses if it missed a response. */
        int previousEpoch();

        /** Returns the partitions or tasks that the member may own. */
        Set<?> assigned();

        /** Returns true if a later release wrote a state that this one does not know. */
        default boolean hasUnknownState() {
            return false;
        }

        /** Returns the instance id of a static member, or null. */
        default @Nullable String instanceId() {
            return null;
        }

        /** Returns true if the member uses the classic protocol, in which its epoch is a generation. */
        default boolean usesClassic() {
            return false;
        }

        /** Returns true if the member has reached its target assignment of the given epoch. */
        default boolean isSettledIn(int targetEpoch) {
            return true;
        }
    }

    private final String groupId;
    private final GroupKind kind;
    private final T noTarget;
    private final JournaledCell<Integer> epoch;
    private final JournaledCell<Long> metadataHash;
    private final JournaledCell<Long> emptySinceMs;
    private final JournaledCell<Integer> targetEpoch;
    private final JournaledMap<String, M> members;
    private final JournaledMap<String, String> memberByInstance;
    private final JournaledMap<String, T> targets;
    /**
     * When the target assignment was computed. It is not rolled back after a failed write, because it only affects the
     * timing of the next assignment.
     */
    private long targetMs;

    /**
     * @param noTarget the empty target, for members that have none; immutable like all targets
     */
    protected ModernGroup(String groupId, GroupKind kind, UndoJournal journal, T noTarget) {
        this.groupId = groupId;
        this.kind = kind;
        this.noTarget = noTarget;
        this.epoch = new JournaledCell<>(journal, 0);
        this.metadataHash = new JournaledCell<>(journal, 0L);
        this.emptySinceMs = new JournaledCell<>(journal, EmptySince.UNKNOWN);
        this.targetEpoch = new JournaledCell<>(journal, 0);
        this.members = new JournaledMap<>(journal);
        this.memberByInstance = new JournaledMap<>(journal);
        this.targets = new JournaledMap<>(journal);
    }

    // The setters below may be called only while a log record is applied.

    /**
     * @param hash a hash of the ids and partition counts of the subscribed topics, which detects changes of those
     *     topics
     */
    public void setEpoch(int next, long hash) {
        epoch.set(next);
        metadataHash.set(hash);
    }

    /** @param sinceMs see {@link EmptySince#read} */
    public void setEmptySince(long sinceMs) {
        emptySinceMs.set(sinceMs);
    }

    /**
     * @param madeMs the time at which the target assignment was computed
     */
    public void setTargetEpoch(int next, long madeMs) {
        targetEpoch.set(next);
        targetMs = madeMs;
    }

    public void setTarget(String memberId, @Nullable T target) {
        if (target == null) {
            targets.remove(memberId);
        } else {
            targets.put(memberId, target);
        }
    }

    protected void put(M member) {
        members.put(member.memberId(), member);
        String instanceId = member.instanceId();
        if (instanceId != null && !member.memberId().equals(memberByInstance.get(instanceId))) {
            memberByInstance.put(instanceId, member.memberId());
        }
    }

    /** Removes and returns a member; returns null if it does not exist. */
    protected @Nullable M remove(String memberId) {
        M removed = members.remove(memberId);
        String instanceId = removed == null ? null : removed.instanceId();
        if (instanceId != null && memberId.equals(memberByInstance.get(instanceId))) {
            memberByInstance.remove(instanceId);
        }
        return removed;
    }

    public int epoch() {
        return epoch.get();
    }

    public long metadataHash() {
        return metadataHash.get();
    }

    public int targetEpoch() {
        return targetEpoch.get();
    }

    /** Returns when the target assignment was made, milliseconds since the epoch; 0 if that is not known. */
    public long targetMs() {
        return targetMs;
    }

    /**
     * Returns true if the target assignment is outdated, and at least {@code intervalMs} have passed since it was
     * computed. A computation time in the future comes from a previous coordinator with a fast clock, and causes no
     * delay.
     */
    public boolean isTargetDue(long nowMs, int intervalMs) {
        return epoch() > targetEpoch() && (nowMs < targetMs || nowMs - targetMs >= intervalMs);
    }

    public int size() {
        return members.size();
    }

    public @Nullable M member(String memberId) {
        return members.get(memberId);
    }

    public @Nullable M staticMember(String instanceId) {
        String memberId = memberByInstance.get(instanceId);
        return memberId == null ? null : members.get(memberId);
    }

    /** Returns the members, sorted by id. */
    public List<M> members() {
        return members.values().stream()
                .sorted(Comparator.comparing(Member::memberId))
                .toList();
    }

    /** Returns a view of all members. */
    protected Collection<M> anyOrder() {
        return members.values();
    }

    public T target(String memberId) {
        T target = targets.get(memberId);
        return target == null ? noTarget : target;
    }

    @Override
    public String groupId() {
        return groupId;
    }

    @Override
    public GroupKind kind() {
        return kind;
    }

    @Override
    public String stateName() {
        if (isEmpty()) {
            return "Empty";
        }
        if (epoch() > targetEpoch()) {
            return "Assigning";
        }
        return members.values().stream().allMatch(member -> member.isSettledIn(targetEpoch()))
                ? "Stable"
                : "Reconciling";
    }

    @Override
    public boolean isEmpty() {
        return members.isEmpty();
    }

    @Override
    public Errors acceptCommit(OffsetRequest.Commit commit, Turn<GroupAnswer, GroupFollowUp> turn) {
        boolean anonymous = commit.generation() < 0 && commit.memberId().isEmpty() && commit.instanceId() == null;
        if ((commit.generation() < 0 && isEmpty()) || (anonymous && commit.transactional())) {
            return Errors.NONE;
        }
        M member = members.get(commit.memberId());
        if (member == null) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        // Classic members and transactional producers get ILLEGAL_GENERATION for a stale epoch. They do not know
        // STALE_MEMBER_EPOCH, and would treat it as fatal.
        boolean asGeneration = member.usesClassic() || commit.transactional();
        if (!asGeneration && commit.apiVersion() < FIRST_COMMIT_WITH_EPOCHS) {
            return Errors.UNSUPPORTED_VERSION;
        }
        return mayCommit(member, commit) ? Errors.NONE : staleEpoch(asGeneration);
    }

    private static Errors staleEpoch(boolean asGeneration) {
        return asGeneration ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
    }

    /**
     * Returns true if the member's epoch allows this commit. An older epoch is accepted, because the epoch changes
     * while the member works, but only if the member has owned each partition since that epoch (KIP-1251).
     */
    private boolean mayCommit(M member, OffsetRequest.Commit commit) {
        return commit.generation() >= member.memberEpoch()
                ? commit.generation() == member.memberEpoch()
                : commit.offsets().stream().allMatch(offset -> ownsSince(member, offset, commit.generation()));
    }

    /** Returns true if the member has owned the partition since the given member epoch. */
    protected abstract boolean ownsSince(M member, OffsetRequest.Offset offset, int memberEpoch);

    @Override
    public Errors acceptFetch(OffsetRequest.Fetch fetch) {
        if (fetch.memberId() == null && fetch.memberEpoch() < 0) {
            return Errors.NONE;
        }
        M member = fetch.memberId() == null ? null : members.get(fetch.memberId());
        if (member == null) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        return fetch.memberEpoch() == member.memberEpoch() ? Errors.NONE : staleEpoch(member.usesClassic());
    }

    @Override
    public Errors acceptOffsetDelete() {
        return Errors.NONE;
    }

    @Override
    public Errors acceptDelete() {
        return isEmpty() ? Errors.NONE : Errors.NON_EMPTY_GROUP;
    }

    @Override
    public OffsetAge offsetAge(String topic, CommittedOffset offset) {
        if (isEmpty()) {
            return new OffsetAge(Math.max(offset.commitMs(), emptySinceMs.get()));
        }
        return mayReadTopic(topic) ? OffsetAge.IN_USE : new OffsetAge(offset.commitMs());
    }

    @Override
    public String protocolType() {
        return type().toString().toLowerCase(Locale.ROOT);
    }

    /** Prints the replicated state, so that tests can compare two groups. */
    @Override
    public String toString() {
        return groupId + " epoch=" + epoch + " hash=" + metadataHash + " emptySince=" + emptySinceMs + " targetEpoch="
                + targetEpoch + " members="
                + new TreeMap<>(members.asMap()) + " targets=" + new TreeMap<>(targets.asMap()) + " instances="
                + new TreeMap<>(memberByInstance.asMap());
    }
}
