// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * One record of the metadata log. Records are applied in log order, and only to a {@link ClusterImage}. The controller
 * decided their content before, so applying them decides nothing and draws no randomness.
 *
 * <p>The record codec defines the bytes. A new kind of record gets a new type code, and stops any older release that
 * reads it.
 */
public sealed interface MetadataRecord {

    /** The first record of every log. It names the cluster. */
    record ClusterFormed(String clusterId) implements MetadataRecord {}

    /**
     * Registers a node that has started. If {@code fenced} is true, it may not lead until a
     * {@link BrokerFencingChanged} unfences it.
     *
     * @param brokerEpoch the version of the image that this record produces
     * @param incarnationId chosen by the registering process
     */
    record BrokerRegistered(
            int nodeId,
            long brokerEpoch,
            Uuid incarnationId,
            List<Endpoint> endpoints,
            Optional<String> rack,
            boolean fenced)
            implements MetadataRecord {
        public BrokerRegistered {
            endpoints = List.copyOf(endpoints);
        }
    }

    record BrokerUnregistered(int nodeId, long brokerEpoch) implements MetadataRecord {}

    record BrokerFencingChanged(int nodeId, long brokerEpoch, boolean fenced) implements MetadataRecord {}

    /** The node is shutting down. Clients still see it, but it gets no new leaderships until it registers again. */
    record BrokerLeaving(int nodeId, long brokerEpoch) implements MetadataRecord {}

    /** Creates a topic with all its partitions and overrides. It is one record, so that creation is atomic. */
    record TopicCreated(String name, Uuid id, List<PartitionImage> partitions, Map<String, String> configs)
            implements MetadataRecord {
        public TopicCreated {
            partitions = List.copyOf(partitions);
            configs = Map.copyOf(configs);
        }
    }

    record TopicDeleted(Uuid id) implements MetadataRecord {}

    /**
     * @param partitions their indexes continue after the topic's last partition
     */
    record PartitionsAdded(Uuid topicId, List<PartitionImage> partitions) implements MetadataRecord {
        public PartitionsAdded {
            partitions = List.copyOf(partitions);
        }
    }

    /** Replaces the whole state of a partition. */
    record PartitionChanged(Uuid topicId, PartitionImage partition) implements MetadataRecord {}

    /** Changes the overrides of one target: applies {@code set} first, then {@code removed}. */
    record ConfigChanged(ConfigTarget target, Map<String, String> set, List<String> removed) implements MetadataRecord {
        public ConfigChanged {
            set = Map.copyOf(set);
            removed = List.copyOf(removed);
        }
    }

    /** @param level 0: the feature is off */
    record FeatureChanged(String feature, short level) implements MetadataRecord {}

    /** @param nextProducerId the lowest producer id that was not given out */
    record ProducerIdsAllocated(int nodeId, long brokerEpoch, long nextProducerId) implements MetadataRecord {}

    record AclCreated(Acl acl) implements MetadataRecord {}

    record AclDeleted(Acl acl) implements MetadataRecord {}

    /**
     * @param credential the encoded SCRAM credential or delegation token, as
     *     {@link io.tailrace.cluster.access.AccessImage} stores it; empty deletes the user's credential for this
     *     mechanism
     */
    record CredentialChanged(String user, String mechanism, Optional<String> credential) implements MetadataRecord {

        /** Omits the credential, so that it never reaches a log. */
        @Override
        public String toString() {
            return "CredentialChanged[" + user + ", " + mechanism + "]";
        }
    }

    /**
     * @param value empty deletes the quota
     */
    record QuotaChanged(QuotaEntity entity, String key, Optional<Double> value) implements MetadataRecord {}

    /**
     * Sets the id of the folder that this cluster uses in the remote store of tiered storage. The id never changes
     * afterwards.
     */
    record RemoteStoreClaimed(Uuid storeId) implements MetadataRecord {}

    /**
     * Replaces the metadata of a partition's records in the remote store. That metadata is removed when the topic is
     * deleted, or when {@code remote.storage.enable} becomes false.
     */
    record RemoteLogChanged(Uuid topicId, int partition, RemoteLog log) implements MetadataRecord {}
}
