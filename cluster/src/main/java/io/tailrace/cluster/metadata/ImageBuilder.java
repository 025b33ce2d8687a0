// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.MetadataRecord.AclCreated;
import io.tailrace.cluster.metadata.MetadataRecord.AclDeleted;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerFencingChanged;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerLeaving;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerRegistered;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerUnregistered;
import io.tailrace.cluster.metadata.MetadataRecord.ClusterFormed;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.MetadataRecord.CredentialChanged;
import io.tailrace.cluster.metadata.MetadataRecord.FeatureChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionsAdded;
import io.tailrace.cluster.metadata.MetadataRecord.ProducerIdsAllocated;
import io.tailrace.cluster.metadata.MetadataRecord.QuotaChanged;
import io.tailrace.cluster.metadata.MetadataRecord.RemoteLogChanged;
import io.tailrace.cluster.metadata.MetadataRecord.RemoteStoreClaimed;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.MetadataRecord.TopicDeleted;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * Builds the next image by applying records to the last one. Applying decides nothing and is the same on every node,
 * live and in replay.
 *
 * <p><b>Cost.</b> The maps are {@link PersistentMap}s, and the partitions of a topic a {@link PartitionList}, so that a
 * batch takes time proportional to its changes, not to the size of the image.
 *
 * <p>A record that does not fit the image (a topic that is not there, a partition out of order) means that the log is
 * corrupt, and causes a {@link MetadataFormatException}. Used once, by one thread.
 */
public final class ImageBuilder {

    private final ClusterImage base;
    private final Map<Uuid, PartitionList.Draft> drafts = new LinkedHashMap<>();
    private String clusterId;
    private long version;
    private PersistentMap<String, TopicImage> topics;
    private PersistentMap<Uuid, String> topicNames;
    private PersistentMap<Integer, BrokerImage> brokers;
    private PersistentMap<String, Map<String, String>> brokerConfigs;
    private PersistentMap<String, Map<String, String>> groupConfigs;
    private PersistentMap<String, Map<String, String>> clientMetricsConfigs;
    private PersistentMap<String, Short> features;
    private long nextProducerId;
    private PersistentMap<String, Map<String, String>> credentials;
    private PersistentMap<QuotaEntity, Map<String, Double>> quotas;
    private Optional<Uuid> storeId;
    private PersistentMap<Uuid, Map<Integer, RemoteLog>> remoteLogs;

    /** The ACLs of the next image. The previous image's set is copied on the first change. */
    private Set<Acl> acls;

    private ImageBuilder(ClusterImage base) {
        this.base = base;
        clusterId = base.clusterId();
        version = base.version();
        topics = PersistentMap.of(base.topics());
        topicNames = PersistentMap.of(base.topicNames());
        brokers = PersistentMap.of(base.brokers());
        brokerConfigs = PersistentMap.of(base.brokerConfigs());
        groupConfigs = PersistentMap.of(base.groupConfigs());
        clientMetricsConfigs = PersistentMap.of(base.clientMetricsConfigs());
        features = PersistentMap.of(base.features());
        nextProducerId = base.nextProducerId();
        credentials = PersistentMap.of(base.access().credentials());
        quotas = PersistentMap.of(base.access().quotas());
        acls = base.access().acls();
        storeId = base.remote().storeId();
        remoteLogs = PersistentMap.of(base.remote().logs());
    }

    public static ImageBuilder from(ClusterImage base) {
        return new ImageBuilder(base);
    }

    /** Returns {@code base} with all of {@code records} applied. */
    public static ClusterImage apply(ClusterImage base, List<? extends MetadataRecord> records) {
        ImageBuilder builder = new ImageBuilder(base);
        records.forEach(builder::apply);
        return builder.build();
    }

    public ImageBuilder apply(MetadataRecord record) {
        version++;
        switch (record) {
            case ClusterFormed it -> clusterId = it.clusterId();
            case BrokerRegistered it ->
                brokers = brokers.with(
                        it.nodeId(),
                        new BrokerImage(
                                it.nodeId(),
                                it.brokerEpoch(),
                                it.incarnationId(),
                                it.endpoints(),
                                it.rack(),
                                it.fenced(),
                                false));
            case BrokerUnregistered it -> brokers = brokers.without(it.nodeId());
            case BrokerFencingChanged it ->
                brokers = brokers.with(it.nodeId(), broker(it.nodeId()).withFenced(it.fenced()));
            case BrokerLeaving it ->
                brokers = brokers.with(it.nodeId(), broker(it.nodeId()).withLeaving());
            case TopicCreated it -> create(it);
            case TopicDeleted it -> delete(it);
            case PartitionsAdded it -> add(it);
            case PartitionChanged it -> change(it);
            case ConfigChanged it -> configure(it);
            case FeatureChanged it ->
                features = it.level() == 0 ? features.without(it.feature()) : features.with(it.feature(), it.level());
            case ProducerIdsAllocated it -> nextProducerId = it.nextProducerId();
            case AclCreated it -> changedAcls().add(it.acl());
            case AclDeleted it -> changedAcls().remove(it.acl());
            case QuotaChanged it -> change(it);
            case RemoteStoreClaimed it -> storeId = Optional.of(it.storeId());
            case RemoteLogChanged it -> change(it);
            case CredentialChanged it ->
                credentials = merged(
                        credentials,
                        it.user(),
                        it.credential()
                                .map(credential -> Map.of(it.mechanism(), credential))
                                .orElse(Map.of()),
                        it.credential().isPresent() ? List.of() : List.of(it.mechanism()));
        }
        return this;
    }

    /** Returns the image. The builder must not be used afterwards. */
    public ClusterImage build() {
        drafts.forEach((id, partitions) -> {
            TopicImage topic = topic(id);
            topics = topics.with(topic.name(), new TopicImage(topic.name(), id, partitions.build(), topic.configs()));
        });
        return new ClusterImage(
                clusterId,
                version,
                base.controllerId(),
                topics,
                topicNames,
                brokers,
                brokerConfigs,
                groupConfigs,
                clientMetricsConfigs,
                features,
                nextProducerId,
                access(),
                new RemoteImage(storeId, remoteLogs));
    }

    /** Returns the previous object if no ACL, credential or quota changed. */
    private AccessImage access() {
        AccessImage before = base.access();
        boolean sameAcls = before.acls() == acls;
        return sameAcls && before.credentials() == credentials && before.quotas() == quotas
                ? before
                : new AccessImage(sameAcls ? acls : Collections.unmodifiableSet(acls), credentials, quotas);
    }

    private void change(QuotaChanged it) {
        Map<String, Double> now = new TreeMap<>(quotas.getOrDefault(it.entity(), Map.of()));
        it.value().ifPresentOrElse(value -> now.put(it.key(), value), () -> now.remove(it.key()));
        quotas = now.isEmpty() ? quotas.without(it.entity()) : quotas.with(it.entity(), Map.copyOf(now));
    }

    private void change(RemoteLogChanged it) {
        Uuid id = topic(it.topicId()).id();
        remoteLogs = remoteLogs.with(
                id, PersistentMap.of(remoteLogs.getOrDefault(id, Map.of())).with(it.partition(), it.log()));
    }

    private Set<Acl> changedAcls() {
        if (acls == base.access().acls()) {
            acls = new HashSet<>(acls);
        }
        return acls;
    }

    /**
     * Returns the image with an explicit version. A snapshot needs this, because it has fewer records than the log that
     * it replaces.
     */
    public ClusterImage buildAt(long asOfVersion) {
        version = asOfVersion;
        return build();
    }

    private BrokerImage broker(int nodeId) {
        BrokerImage broker = brokers.get(nodeId);
        if (broker == null) {
            throw new MetadataFormatException("a record about node " + nodeId + ", which is not registered");
        }
        return broker;
    }

    private void create(TopicCreated it) {
        if (topics.containsKey(it.name()) || topicNames.containsKey(it.id())) {
            throw new MetadataFormatException("topic " + it.name() + " (" + it.id() + ") is created twice");
        }
        topics = topics.with(it.name(), new TopicImage(it.name(), it.id(), it.partitions(), it.configs()));
        topicNames = topicNames.with(it.id(), it.name());
    }

    private void delete(TopicDeleted it) {
        topics = topics.without(topic(it.id()).name());
        topicNames = topicNames.without(it.id());
        remoteLogs = remoteLogs.without(it.id());
        drafts.remove(it.id());
    }

    private void add(PartitionsAdded it) {
        PartitionList.Draft partitions = draft(it.topicId());
        for (PartitionImage partition : it.partitions()) {
            if (partition.index() != partitions.size()) {
                throw new MetadataFormatException("partition " + partition.index() + " of topic "
                        + topic(it.topicId()).name() + " follows " + partitions.size() + " others");
            }
            partitions.add(partition);
        }
        topicNames =
                // Replace the map although the name is unchanged: readers detect added partitions by comparing its
                // identity.
                topicNames.with(it.topicId(), topic(it.topicId()).name());
    }

    private void change(PartitionChanged it) {
        PartitionList.Draft partitions = draft(it.topicId());
        if (it.partition().index() >= partitions.size()) {
            throw new MetadataFormatException("topic " + topic(it.topicId()).name() + " has no partition "
                    + it.partition().index());
        }
        partitions.set(it.partition().index(), it.partition());
    }

    private PartitionList.Draft draft(Uuid topicId) {
        return drafts.computeIfAbsent(
                topicId, id -> new PartitionList.Draft(topic(id).partitions()));
    }

    private TopicImage topic(Uuid id) {
        String name = topicNames.get(id);
        TopicImage topic = name == null ? null : topics.get(name);
        if (topic == null) {
            throw new MetadataFormatException("there is no topic with id " + id);
        }
        return topic;
    }

    private void configure(ConfigChanged it) {
        String name = it.target().name();
        switch (it.target().kind()) {
            case TOPIC -> {
                TopicImage topic = topics.get(name);
                if (topic == null) {
                    throw new MetadataFormatException("there is no topic " + name + " to configure");
                }
                Map<String, String> configs = merged(topic.configs(), it.set(), it.removed());
                topics = topics.with(name, new TopicImage(name, topic.id(), topic.partitions(), configs));
                if (!RemoteImage.isEnabled(configs)) {
                    remoteLogs = remoteLogs.without(topic.id());
                }
            }
            case BROKER -> brokerConfigs = merged(brokerConfigs, name, it.set(), it.removed());
            case GROUP -> groupConfigs = merged(groupConfigs, name, it.set(), it.removed());
            case CLIENT_METRICS -> clientMetricsConfigs = merged(clientMetricsConfigs, name, it.set(), it.removed());
        }
    }

    private static PersistentMap<String, Map<String, String>> merged(
            PersistentMap<String, Map<String, String>> all,
            String name,
            Map<String, String> set,
            List<String> removed) {
        Map<String, String> now = merged(all.getOrDefault(name, Map.of()), set, removed);
        return now.isEmpty() ? all.without(name) : all.with(name, now);
    }

    private static Map<String, String> merged(
            Map<String, String> before, Map<String, String> set, List<String> removed) {
        Map<String, String> after = new TreeMap<>(before);
        after.putAll(set);
        removed.forEach(after::remove);
        return Map.copyOf(after);
    }
}
