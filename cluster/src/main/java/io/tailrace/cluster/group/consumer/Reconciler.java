// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Moves one member one step towards the target assignment.
 *
 * <pre>
 *   target != held, something to give back      STABLE, UNRELEASED -> UNREVOKED    same epoch; the rest stays assigned
 *   member confirms (owns none of it any more)  UNREVOKED -> as below              epoch of the target
 *   all of the rest of the target is free       -> STABLE                          epoch of the target, gets all
 *   some of it is still held by others          -> UNRELEASED                      epoch of the target, gets what is free
 * </pre>
 *
 * <p>Two guarantees follow. A partition goes to a member only when no other member has it, not even to revoke it, so it never has two
 * owners. A member enters an epoch only after it has revoked the partitions that it loses in that epoch, so a commit in the current
 * epoch is always about partitions of its own.
 *
 * <p><b>A report of fewer partitions than assigned</b> is trusted only if the member has received the revocation, and
 * reports all the partitions that it keeps. The reason is that the Java consumer applies an assignment in steps: it
 * waits for the names of unknown topics, and for its application. Meanwhile it may report that it owns nothing, either
 * to acknowledge the part that it could apply or because its last heartbeat failed. A moment later it may still apply
 * the whole assignment, while the response that reassigns some of it is in flight. Kafka trusts such a report at once,
 * and two members then read the same partitions for a while. The report of a joining member is always trusted, because
 * it has given up all partitions.
 */
final class Reconciler {

    /**
     * The target that a member converges on.
     *
     * @param epoch the epoch of the target assignment
     * @param partitions the target, restricted to subscribed topics, because it may be older than the subscription
     * @param subscribed tests whether a partition exists and the member subscribes to its topic
     * @param heldByOthers tests whether another member holds a partition
     */
    record Goal(
            int epoch,
            Set<PartitionId> partitions,
            Predicate<PartitionId> subscribed,
            Predicate<PartitionId> heldByOthers) {}

    /**
     * The state that a member reports in its heartbeat.
     *
     * @param owned its partitions; null if it sent none, in which case it is assumed to own its assignment
     * @param joins true if it joins, and so cannot still hold its earlier assignment
     */
    record Report(@Nullable Set<PartitionId> owned, boolean joins) {

        private boolean owns(Set<PartitionId> any) {
            return owned == null || any.stream().anyMatch(owned::contains);
        }

        private boolean mayYetOwn(Set<PartitionId> any) {
            return !joins || owns(any);
        }

        /**
         * Returns true if the member reports that it has revoked all of {@code revoking}, and that it owns all of
         * {@code kept}.
         */
        private boolean confirms(Set<PartitionId> revoking, Stream<PartitionId> kept) {
            return owned != null && !owns(revoking) && (joins || kept.allMatch(owned::contains));
        }
    }

    private Reconciler() {}

    /**
     * Computes the member's next assignment.
     *
     * @param subscriptionChanged true to revoke unsubscribed topics even if the target has not changed
     * @return the same object if there is nothing to do yet
     */
    static MemberAssignment step(MemberAssignment now, Goal goal, Report report, boolean subscriptionChanged) {
        return switch (now.state()) {
            case STABLE -> {
                if (now.memberEpoch() != goal.epoch()) {
                    yield advance(now, goal, report);
                }
                yield subscriptionChanged ? dropUnsubscribed(now, goal, report) : now;
            }
            case UNREVOKED_PARTITIONS -> {
                Stream<PartitionId> kept = now.assigned().keySet().stream().filter(goal.subscribed());
                if (report.confirms(now.revoking().keySet(), kept)) {
                    yield advance(now, goal, report);
                }
                yield subscriptionChanged ? dropUnsubscribed(now, goal, report) : now;
            }
            case UNRELEASED_PARTITIONS, UNKNOWN -> advance(now, goal, report);
        };
    }

    private static MemberAssignment advance(MemberAssignment now, Goal goal, Report report) {
        NavigableMap<PartitionId, Integer> kept = new TreeMap<>();
        NavigableMap<PartitionId, Integer> excess = new TreeMap<>();
        now.assigned().forEach((partition, since) -> {
            boolean keeps = goal.partitions().contains(partition);
            (keeps ? kept : excess).put(partition, since);
        });
        if (!excess.isEmpty() && report.mayYetOwn(excess.keySet())) {
            return unlessSame(now, now.moved(now.memberEpoch(), MemberState.UNREVOKED_PARTITIONS, kept, excess));
        }
        boolean waits = false;
        for (PartitionId partition : goal.partitions()) {
            if (kept.containsKey(partition)) {
                continue;
            }
            if (goal.heldByOthers().test(partition)) {
                waits = true;
            } else {
                kept.put(partition, goal.epoch());
            }
        }
        MemberState state = waits ? MemberState.UNRELEASED_PARTITIONS : MemberState.STABLE;
        return unlessSame(now, now.moved(goal.epoch(), state, kept, new TreeMap<>()));
    }

    private static MemberAssignment dropUnsubscribed(MemberAssignment now, Goal goal, Report report) {
        NavigableMap<PartitionId, Integer> kept = new TreeMap<>();
        NavigableMap<PartitionId, Integer> revoking = new TreeMap<>(now.revoking());
        now.assigned().forEach((partition, since) -> {
            boolean keeps = goal.subscribed().test(partition);
            (keeps ? kept : revoking).put(partition, since);
        });
        if (kept.size() == now.assigned().size()) {
            return now;
        }
        return report.mayYetOwn(revoking.keySet())
                ? now.moved(now.memberEpoch(), MemberState.UNREVOKED_PARTITIONS, kept, revoking)
                : now.moved(now.memberEpoch(), now.state(), kept, new TreeMap<>());
    }

    /**
     * Returns {@code now} if nothing changed, so that a waiting member writes no record and keeps its previous epoch.
     */
    private static MemberAssignment unlessSame(MemberAssignment now, MemberAssignment next) {
        boolean same = now.memberEpoch() == next.memberEpoch()
                && now.state() == next.state()
                && now.assigned().equals(next.assigned())
                && now.revoking().equals(next.revoking());
        return same ? now : next;
    }
}
