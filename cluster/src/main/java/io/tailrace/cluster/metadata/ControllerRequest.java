// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.AclFilter;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * A request to the controller. The API layer has authorized it before.
 *
 * <p>Each kind is answered by the {@link ControllerReply} that its Javadoc names, or by {@link ControllerReply.Refused}
 * if it was not processed at all. Items of one request succeed or fail one by one.
 */
public sealed interface ControllerRequest {

    /** Answered by {@link ControllerReply.TopicsCreated}; duplicates in {@code topics} are refused one by one. */
    record CreateTopics(List<NewTopic> topics, boolean validateOnly) implements ControllerRequest {
        public CreateTopics {
            topics = List.copyOf(topics);
        }
    }

    /**
     * The specification of a topic to create.
     *
     * @param partitions the count, or -1 to use {@code num.partitions} or {@code assignment}
     * @param replicationFactor -1 to use {@code default.replication.factor} or {@code assignment}
     * @param assignment replicas by partition number; empty to let the controller place them
     * @param configs overrides; a key without a value is rejected
     */
    record NewTopic(
            String name,
            int partitions,
            int replicationFactor,
            SortedMap<Integer, List<Integer>> assignment,
            Map<String, Optional<String>> configs) {}

    /** Answered by {@link ControllerReply.TopicsDeleted}, in the same order. */
    record DeleteTopics(List<TopicRef> topics) implements ControllerRequest {
        public DeleteTopics {
            topics = List.copyOf(topics);
        }
    }

    /**
     * A topic by name or by id.
     *
     * @param id {@link Uuid#ZERO_UUID} if by name
     */
    record TopicRef(Optional<String> name, Uuid id) {
        public static TopicRef named(String name) {
            return new TopicRef(Optional.of(name), Uuid.ZERO_UUID);
        }

        public static TopicRef identified(Uuid id) {
            return new TopicRef(Optional.empty(), id);
        }
    }

    /** Answered by {@link ControllerReply.PartitionsCreated}. */
    record CreatePartitions(List<MorePartitions> topics, boolean validateOnly) implements ControllerRequest {
        public CreatePartitions {
            topics = List.copyOf(topics);
        }
    }

    /**
     * More partitions for a topic.
     *
     * @param totalCount the partition count after the change
     * @param assignments replicas of each new partition; empty to let the controller place them
     */
    record MorePartitions(String topic, int totalCount, Optional<List<List<Integer>>> assignments) {}

    /**
     * Changes configuration; atomic for each target. Answered by {@link ControllerReply.ConfigsAltered}, in the same
     * order.
     *
     * @param replace true for the non-incremental AlterConfigs API: every change is a SET, and keys that are not listed
     *     are removed
     */
    record AlterConfigs(List<ConfigAlteration> alterations, boolean replace, boolean validateOnly)
            implements ControllerRequest {
        public AlterConfigs {
            alterations = List.copyOf(alterations);
        }
    }

    record ConfigAlteration(ConfigTarget target, List<ConfigChange> changes) {}

    /**
     * @param value the new value. It is empty for {@link ConfigOperation#DELETE}; with any other operation, an empty
     *     value is rejected
     */
    record ConfigChange(ConfigOperation operation, String key, Optional<String> value) {}

    /** The operations of IncrementalAlterConfigs (KIP-339). */
    enum ConfigOperation {
        SET,
        DELETE,
        APPEND,
        SUBTRACT
    }

    /** Answered by {@link ControllerReply.FeaturesUpdated}; all or nothing (KIP-584, KIP-1022). */
    record UpdateFeatures(List<FeatureUpdate> updates, boolean validateOnly) implements ControllerRequest {
        public UpdateFeatures {
            updates = List.copyOf(updates);
        }
    }

    /** @param level 0 removes the feature, where that is possible */
    record FeatureUpdate(String feature, short level, Downgrade downgrade) {}

    /** Whether a feature level may fall. */
    enum Downgrade {
        NOT_ALLOWED,
        SAFE,
        UNSAFE
    }

    /** Allocates a block of producer ids to one node. Answered by {@link ControllerReply.ProducerIdsAllocated}. */
    record AllocateProducerIds(int nodeId, long brokerEpoch) implements ControllerRequest {}

    /**
     * Answered by {@link ControllerReply.LeadersElected}.
     *
     * @param unclean whether a replica out of sync may lead if no other can; else the preferred leader is elected
     * @param partitions empty for all
     */
    record ElectLeaders(boolean unclean, Optional<List<TopicPartition>> partitions) implements ControllerRequest {}

    /** Answered by {@link ControllerReply.ReassignmentsAltered}. */
    record AlterReassignments(List<Reassignment> reassignments, boolean allowReplicationFactorChange)
            implements ControllerRequest {
        public AlterReassignments {
            reassignments = List.copyOf(reassignments);
        }
    }

    /**
     * @param replicas the target replicas; empty cancels the ongoing reassignment
     */
    record Reassignment(TopicPartition partition, Optional<List<Integer>> replicas) {}

    /**
     * Answered by {@link ControllerReply.Reassignments}.
     *
     * @param partitions empty for all
     */
    record ListReassignments(Optional<List<TopicPartition>> partitions) implements ControllerRequest {}

    /**
     * Registers a node that starts. Answered by {@link ControllerReply.BrokerRegistered}.
     *
     * @param incarnationId new for each start of the process
     * @param previousBrokerEpoch the broker epoch at the node's last clean shutdown; -1 after a crash or for a new
     *     node. If it differs from the registered epoch, the disks may lack records, and the node's replicas leave the
     *     ISR and ELR
     * @param features the highest level of each feature that the node supports
     * @param crashedBrokerEpoch the broker epoch of the last process that used the node's disks, if they still have all
     *     its logs; otherwise -1. If it is the registered epoch, the replicas of topics that sync each batch stay
     *     eligible
     * @param missingLogs empty if the node knows of no lost log
     */
    record RegisterBroker(
            int nodeId,
            Uuid incarnationId,
            String clusterId,
            List<Endpoint> endpoints,
            Optional<String> rack,
            long previousBrokerEpoch,
            Map<String, Short> features,
            long crashedBrokerEpoch,
            Optional<MissingLogs> missingLogs)
            implements ControllerRequest {

        public RegisterBroker(
                int nodeId,
                Uuid incarnationId,
                String clusterId,
                List<Endpoint> endpoints,
                Optional<String> rack,
                long previousBrokerEpoch,
                Map<String, Short> features) {
            this(
                    nodeId,
                    incarnationId,
                    clusterId,
                    endpoints,
                    rack,
                    previousBrokerEpoch,
                    features,
                    -1,
                    Optional.empty());
        }

        public RegisterBroker(
                int nodeId, Uuid incarnationId, String clusterId, List<Endpoint> endpoints, Optional<String> rack) {
            this(nodeId, incarnationId, clusterId, endpoints, rack, -1, Map.of());
        }

        public RegisterBroker {
            endpoints = List.copyOf(endpoints);
            features = Map.copyOf(features);
        }
    }

    /**
     * Removes a node permanently. Answered by {@link ControllerReply.Done}; INVALID_REQUEST for the controller's own
     * node, which must hand over first.
     */
    record UnregisterBroker(int nodeId) implements ControllerRequest {}

    /** Fences or unfences a node. Answered by {@link ControllerReply.Done}. */
    record FenceBroker(int nodeId, long brokerEpoch, boolean fenced) implements ControllerRequest {}

    /**
     * A node's heartbeat, sent every {@code broker.heartbeat.interval.ms}. Answered by
     * {@link ControllerReply.HeartbeatTaken}.
     *
     * @param imageVersion the version of the newest metadata image that the node has applied
     * @param wantFence true if the node asks to be fenced. If false, a fenced node is unfenced once it has caught up
     *     with the metadata log
     * @param wantShutdown whether the node asks to hand over its leaderships, so that it can stop
     * @param features the feature levels that the node supports. They are repeated in each heartbeat, so that a new
     *     controller learns them
     * @param load the node's disk usage; empty if the node does not report it
     * @param health empty if the node does not report it
     * @param readyStores by topic id, the partitions whose sorted store has caught up with an in-sync replica on this node
     */
    record BrokerHeartbeat(
            int nodeId,
            long brokerEpoch,
            long imageVersion,
            boolean wantFence,
            boolean wantShutdown,
            Map<String, Short> features,
            Optional<NodeLoad> load,
            Optional<NodeHealth> health,
            Optional<Map<Uuid, List<Integer>>> readyStores)
            implements ControllerRequest {

        /** Creates a heartbeat without a report of the node's stores. */
        public BrokerHeartbeat(
                int nodeId,
                long brokerEpoch,
                long imageVersion,
                boolean wantFence,
                boolean wantShutdown,
                Map<String, Short> features,
                Optional<NodeLoad> load,
                Optional<NodeHealth> health) {
            this(nodeId, brokerEpoch, imageVersion, wantFence, wantShutdown, features, load, health, Optional.empty());
        }

        /** Creates a heartbeat without a report of the node's health. */
        public BrokerHeartbeat(
                int nodeId,
                long brokerEpoch,
                long imageVersion,
                boolean wantFence,
                boolean wantShutdown,
                Map<String, Short> features,
                Optional<NodeLoad> load) {
            this(nodeId, brokerEpoch, imageVersion, wantFence, wantShutdown, features, load, Optional.empty());
        }

        /** Creates a heartbeat without a report of the node's load. */
        public BrokerHeartbeat(
                int nodeId,
                long brokerEpoch,
                long imageVersion,
                boolean wantFence,
                boolean wantShutdown,
                Map<String, Short> features) {
            this(nodeId, brokerEpoch, imageVersion, wantFence, wantShutdown, features, Optional.empty());
        }

        public BrokerHeartbeat {
            features = Map.copyOf(features);
        }
    }

    /**
     * A leader's request to change the ISR of its partitions (KIP-497, KIP-903). Answered by
     * {@link ControllerReply.PartitionsAltered}, in the same order.
     *
     * @param nodeId the leader
     */
    record AlterPartition(int nodeId, long brokerEpoch, List<IsrChange> changes) implements ControllerRequest {
        public AlterPartition {
            changes = List.copyOf(changes);
        }
    }

    /**
     * The ISR wanted for one partition.
     *
     * @param leaderEpoch the sender's leader epoch
     * @param partitionEpoch the epoch that {@code isr} is based on, for compare-and-set
     * @param isr the new ISR, including the leader and without duplicates
     * @param late the members of {@code isr} that may not have synced all committed records, which only earlier
     *     releases allow ({@link LateSyncs})
     * @param resigns true if the leader has done its part of a handover. The ISR is then the current one
     */
    record IsrChange(
            Uuid topicId,
            int partition,
            int leaderEpoch,
            int partitionEpoch,
            List<IsrMember> isr,
            List<Integer> late,
            boolean resigns) {
        public IsrChange {
            isr = List.copyOf(isr);
            late = List.copyOf(late);
        }

        /** Creates an ISR change of a leader that keeps leading. */
        public IsrChange(
                Uuid topicId,
                int partition,
                int leaderEpoch,
                int partitionEpoch,
                List<IsrMember> isr,
                List<Integer> late) {
            this(topicId, partition, leaderEpoch, partitionEpoch, isr, late, false);
        }

        /** Creates an ISR change in which every member has synced all committed records. */
        public IsrChange(Uuid topicId, int partition, int leaderEpoch, int partitionEpoch, List<IsrMember> isr) {
            this(topicId, partition, leaderEpoch, partitionEpoch, isr, List.of());
        }
    }

    /**
     * Reports replicas of a live node whose disk failed or whose log is corrupt. The controller removes them from the
     * ISR and ELR, as it does after a crash. The node repeats the report until the metadata shows the removal. Answered
     * by {@link ControllerReply.Done}.
     */
    record ReportFailedReplicas(int nodeId, long brokerEpoch, List<FailedReplica> replicas)
            implements ControllerRequest {
        public ReportFailedReplicas {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * @param readable true if only a part of the log is corrupt, so that the node can keep leading until there is a
     *     successor
     */
    record FailedReplica(Uuid topicId, int partition, boolean readable) {}

    /**
     * @param brokerEpoch the epoch in the node's fetches; -1 if the leader does not know it, which skips the check
     */
    record IsrMember(int nodeId, long brokerEpoch) {}

    /**
     * Raises leader epochs and producer ids above those that occur in records imported from another cluster, so that
     * new ones cannot clash with them. Values that are already high enough stay. Answered by
     * {@link ControllerReply.Done}.
     *
     * @param producerId afterwards no node hands out this id or a lower one ({@link ProducerIdRanges}); -1 leaves the
     *     ids unchanged
     */
    record RaiseEpochs(List<EpochFloor> partitions, long producerId) implements ControllerRequest {}

    /**
     * @param epoch the partition's leader epoch must become higher than this
     */
    record EpochFloor(Uuid topicId, int partition, int epoch) {}

    /** Answered by {@link ControllerReply.Done}. */
    record ChangeMirror(MirrorChange change) implements ControllerRequest {}

    /**
     * Sets the id of the folder that this cluster uses in the remote store of tiered storage. Has no effect if the
     * cluster already has one. Answered by {@link ControllerReply.Done}.
     */
    record ClaimRemoteStore(Uuid storeId) implements ControllerRequest {}

    /**
     * Changes the metadata of a partition's records in the remote store. Answered by {@link ControllerReply.Done}.
     *
     * @param leaderEpoch the sender's leader epoch, which must be the partition's current one
     */
    record ChangeRemoteLog(Uuid topicId, int partition, int leaderEpoch, RemoteChange change)
            implements ControllerRequest {}

    /**
     * Creates a topic whose records are in another cluster's folder of the remote store. A repeated request only adds
     * the partitions that are still missing. Answered by {@link ControllerReply.Done}.
     *
     * @param partitions one for each partition of the topic; the last origin of each log is the attached topic
     * @param producerId as in {@link RaiseEpochs}
     */
    record AttachTopic(NewTopic topic, List<StoredTopic.Partition> partitions, long producerId)
            implements ControllerRequest {}

    /** Creates ACLs; those that already exist are ignored. Answered by {@link ControllerReply.Done}. */
    record CreateAcls(List<Acl> acls) implements ControllerRequest {
        public CreateAcls {
            acls = List.copyOf(acls);
        }
    }

    /** Answered by {@link ControllerReply.AclsDeleted}, in the same order. */
    record DeleteAcls(List<AclFilter> filters) implements ControllerRequest {
        public DeleteAcls {
            filters = List.copyOf(filters);
        }
    }

    /** Answered by {@link ControllerReply.CredentialsAltered}, in the same order. */
    record AlterCredentials(List<CredentialChange> changes) implements ControllerRequest {
        public AlterCredentials {
            changes = List.copyOf(changes);
        }
    }

    /**
     * @param credential the encoded SCRAM credential or delegation token, as
     *     {@link io.tailrace.cluster.access.AccessImage} stores it; empty to delete it
     */
    record CredentialChange(String user, String mechanism, Optional<String> credential) {

        /** Omits the credential, so that it never reaches a log. */
        @Override
        public String toString() {
            return "CredentialChange[" + user + ", " + mechanism + "]";
        }
    }

    /** Answered by {@link ControllerReply.Done}. */
    record AlterQuotas(List<QuotaChange> changes) implements ControllerRequest {
        public AlterQuotas {
            changes = List.copyOf(changes);
        }
    }

    /**
     * @param value empty deletes the quota
     */
    record QuotaChange(QuotaEntity entity, String key, Optional<Double> value) {}

    /** Changes {@link Owners}. Answered by {@link ControllerReply.Done}. */
    record ChangeOwners(List<OwnerChange> changes) implements ControllerRequest {
        public ChangeOwners {
            changes = List.copyOf(changes);
        }
    }

    /** Replaces an object's ownership if it is the expected one. An empty text stands for no owner. */
    record OwnerChange(String object, String expected, String wanted) {}
}
