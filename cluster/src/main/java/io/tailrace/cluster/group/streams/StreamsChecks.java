// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.streams.Topology.Copartitioned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The reasons to reject a heartbeat, beside those that {@link MemberChecks} has for all kinds of groups. */
record StreamsChecks(MemberChecks members) {

    /** Validates the request's fields, without looking at the group. */
    static @Nullable Refusal malformed(Heartbeat beat) {
        if (beat.hasInvalidTasks()) {
            return MemberChecks.invalid(
                    "ActiveTasks, StandbyTasks and WarmupTasks are sent together or not at all, and must not repeat a task.");
        }
        Refusal malformed = MemberChecks.malformed(
                beat.groupId(),
                beat.memberId(),
                beat.memberEpoch(),
                beat.instanceId(),
                beat.request().rackId());
        if (malformed != null) {
            return malformed;
        }
        if (!beat.joins()) {
            return beat.topology() == null
                    ? null
                    : MemberChecks.invalid("Topology can only be provided when (re-)joining.");
        }
        Refusal incomplete = incomplete(beat);
        return incomplete != null || beat.topology() == null ? incomplete : badTopology(beat.topology());
    }

    private static @Nullable Refusal incomplete(Heartbeat join) {
        if (join.request().rebalanceTimeoutMs() == -1) {
            return MemberChecks.invalid("RebalanceTimeoutMs must be provided in first request.");
        }
        if (join.owned() == null || !join.owned().isEmpty()) {
            return MemberChecks.invalid("ActiveTasks, StandbyTasks and WarmupTasks must be empty when (re-)joining.");
        }
        if (join.request().processId() != null && join.request().processId().isBlank()) {
            return MemberChecks.invalid("ProcessId can't be empty.");
        }
        return join.topology() == null ? MemberChecks.invalid("Topology must be non-null when (re-)joining.") : null;
    }

    private static @Nullable Refusal badTopology(Topology topology) {
        Set<String> ids = new HashSet<>();
        for (Subtopology subtopology : topology.subtopologies()) {
            if (!ids.add(subtopology.id())) {
                return badTopology("Subtopology " + subtopology.id() + " is defined twice.");
            }
            if (!subtopology.sourcePatterns().isEmpty()) {
                return MemberChecks.invalid("Regular expressions for source topics are not supported. Subtopology "
                        + subtopology.id() + " has " + subtopology.sourcePatterns() + ".");
            }
            if (subtopology.changelogs().stream().anyMatch(topic -> topic.partitions() != 0)) {
                return badTopology("The broker derives the partition count of changelog topics; subtopology "
                        + subtopology.id() + " must not set it.");
            }
            if (!subtopology.copartitioned().stream().allMatch(together -> isWithin(subtopology, together))) {
                return badTopology(
                        "Subtopology " + subtopology.id() + " has a copartition group with an invalid topic index.");
            }
        }
        Optional<String> internal =
                topology.topics().stream().filter(Topic::isInternal).findFirst();
        return internal.map(topic -> badTopology("Topic " + topic + " is an internal topic of the broker."))
                .orElse(null);
    }

    private static boolean isWithin(Subtopology subtopology, Copartitioned together) {
        return isWithin(together.sourceTopics(), subtopology.sourceTopics().size())
                && isWithin(
                        together.repartitionSources(),
                        subtopology.repartitionSources().size())
                && together.sourcePatterns().isEmpty();
    }

    private static boolean isWithin(List<Short> indexes, int size) {
        return indexes.stream().allMatch(index -> index >= 0 && index < size);
    }

    private static Refusal badTopology(String message) {
        return new Refusal(Errors.STREAMS_INVALID_TOPOLOGY, message);
    }

    /** Validates a heartbeat against the group. Not used for members that leave. */
    @Nullable
    Refusal refusal(Heartbeat beat, @Nullable Group existing) {
        if (!(existing instanceof StreamsGroup group)) {
            return beat.joins() && (existing == null || MemberChecks.isReplaceable(existing))
                    ? null
                    : members.notFound(beat.groupId(), existing);
        }
        if (group.size() >= members.maxSize() && group.member(beat.memberId()) == null && !replaces(beat, group)) {
            return members.full();
        }
        Refusal refusal = members.heartbeat(
                group,
                beat.memberId(),
                beat.memberEpoch(),
                beat.instanceId(),
                beat.owned() == null ? null : beat.owned().keySet());
        return refusal == null ? otherTopology(beat, group) : refusal;
    }

    private static boolean replaces(Heartbeat beat, StreamsGroup group) {
        return beat.instanceId() != null && group.staticMember(beat.instanceId()) != null;
    }

    /** Rejects a changed topology while other members run the current one. */
    private static @Nullable Refusal otherTopology(Heartbeat beat, StreamsGroup group) {
        Topology mine = beat.topology();
        Topology theirs = group.topology().orElse(null);
        boolean alone = group.size() == (group.member(beat.memberId()) == null ? 0 : 1);
        if (mine == null || theirs == null || alone || mine.epoch() < theirs.epoch() || mine.equals(theirs)) {
            return null;
        }
        return MemberChecks.invalid(
                "Topology updates are not supported yet. The members of the group run another topology: stop"
                        + " all of them, then start the new one.");
    }
}
