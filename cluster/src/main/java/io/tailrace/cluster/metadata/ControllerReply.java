// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.access.Acl;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** The controller's replies. A reply that reports a change is sent only after the metadata log has committed the change. */
public sealed interface ControllerReply {

    /**
     * Nothing of the request was done, or (REQUEST_TIMED_OUT) its outcome is still unknown.
     *
     * @param outcome NOT_CONTROLLER, REQUEST_TIMED_OUT, THROTTLING_QUOTA_EXCEEDED, STALE_BROKER_EPOCH, UNKNOWN_SERVER_ERROR, ...
     */
    record Refused(Outcome outcome) implements ControllerReply {}

    record TopicsCreated(List<CreatedTopic> topics) implements ControllerReply {}

    /**
     * One topic of CreateTopics, in the order of the request.
     *
     * @param id zero if refused, or only validated
     * @param partitions -1 if refused; likewise {@code replicationFactor}
     * @param configs the overrides it has
     */
    record CreatedTopic(
            String name, Outcome outcome, Uuid id, int partitions, int replicationFactor, Map<String, String> configs) {
        public static CreatedTopic refused(String name, Outcome outcome) {
            return new CreatedTopic(name, outcome, Uuid.ZERO_UUID, -1, -1, Map.of());
        }
    }

    record TopicsDeleted(List<DeletedTopic> topics) implements ControllerReply {}

    /** @param name empty if the id is unknown */
    record DeletedTopic(Optional<String> name, Uuid id, Outcome outcome) {}

    record PartitionsCreated(List<TopicOutcome> topics) implements ControllerReply {}

    record TopicOutcome(String topic, Outcome outcome) {}

    record ConfigsAltered(List<ConfigOutcome> targets) implements ControllerReply {}

    record ConfigOutcome(ConfigTarget target, Outcome outcome) {}

    /** @param outcome not ok: nothing was changed, and {@code features} says why, as far as a feature is to blame */
    record FeaturesUpdated(Outcome outcome, List<FeatureOutcome> features) implements ControllerReply {}

    record FeatureOutcome(String feature, Outcome outcome) {}

    /** The ids {@code [first, first + count)}; meaningless if not ok. */
    record ProducerIdsAllocated(Outcome outcome, long first, int count) implements ControllerReply {}

    /** For a request that named no partition: only those where an election was needed, as Kafka does. */
    record LeadersElected(Outcome outcome, List<PartitionOutcome> partitions) implements ControllerReply {}

    record PartitionOutcome(TopicPartition partition, Outcome outcome) {}

    record ReassignmentsAltered(Outcome outcome, List<PartitionOutcome> partitions) implements ControllerReply {}

    record Reassignments(Outcome outcome, List<OngoingReassignment> ongoing) implements ControllerReply {}

    record OngoingReassignment(
            TopicPartition partition, List<Integer> replicas, List<Integer> adding, List<Integer> removing) {}

    /** @param brokerEpoch what this start of the node must carry in every command; -1 if refused */
    record BrokerRegistered(Outcome outcome, long brokerEpoch) implements ControllerReply {}

    /** Done, or why not. */
    record Done(Outcome outcome) implements ControllerReply {}

    /**
     * The reply to a node's heartbeat; only {@code outcome} counts if that is not ok. STALE_BROKER_EPOCH: another registration
     * has replaced the node's. BROKER_ID_NOT_REGISTERED: the node was unregistered, and must stop.
     *
     * @param caughtUp whether the node has applied its own registration
     * @param fenced whether the node is fenced now
     * @param shouldShutDown whether the node may stop: nothing that another node could lead is led by it, and all others know
     * @param wantsLoad whether the next {@link NodeLoad} must be a full report
     * @param moves empty while no replica has to move, and from a release that does not report it
     * @param slowCopies partitions that this node copies more slowly than producers write
     */
    record HeartbeatTaken(
            Outcome outcome,
            boolean caughtUp,
            boolean fenced,
            boolean shouldShutDown,
            boolean wantsLoad,
            Optional<MoveProgress> moves,
            List<TopicPartition> slowCopies)
            implements ControllerReply {

        /** Without anything about load and moves. */
        public HeartbeatTaken(Outcome outcome, boolean caughtUp, boolean fenced, boolean shouldShutDown) {
            this(outcome, caughtUp, fenced, shouldShutDown, false, Optional.empty(), List.of());
        }
    }

    /** @param outcome not ok (STALE_BROKER_EPOCH): no partition was looked at */
    record PartitionsAltered(Outcome outcome, List<AlteredPartition> partitions) implements ControllerReply {}

    /**
     * How the change of one ISR went.
     *
     * @param outcome FENCED_LEADER_EPOCH, INVALID_UPDATE_VERSION (another change came first), INELIGIBLE_REPLICA (a member of the
     *     ISR is fenced, leaving, or has restarted), NEW_LEADER_ELECTED (done, and the asking node leads no more),
     *     UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, NOT_CONTROLLER (the asking node knows more than this one),
     *     INVALID_REQUEST
     * @param now the partition after the request, refused or not; empty if it is not known
     */
    record AlteredPartition(Uuid topicId, int partition, Outcome outcome, Optional<PartitionImage> now) {}

    /** @param deleted by each filter; a rule that two of them mean counts for the first */
    record AclsDeleted(Outcome outcome, List<List<Acl>> deleted) implements ControllerReply {}

    /** @param outcomes RESOURCE_NOT_FOUND where there was nothing to take away */
    record CredentialsAltered(List<Outcome> outcomes) implements ControllerReply {}
}
