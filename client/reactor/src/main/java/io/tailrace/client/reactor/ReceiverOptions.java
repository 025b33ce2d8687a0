// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.KafkaProperties;
import io.tailrace.client.Membership;
import io.tailrace.client.Steering;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/** The options of a {@link KafkaReceiver}. Immutable: each setter returns a changed copy. */
public final class ReceiverOptions<K, V> {

    /** Is notified when a receiver opens or ends a stream. */
    public interface ConsumerListener {

        /** @param consumer the view that {@link KafkaReceiver#doOnConsumer} describes; it has no metrics */
        default void consumerAdded(String id, org.apache.kafka.clients.consumer.Consumer<?, ?> consumer) {}

        default void consumerRemoved(String id, org.apache.kafka.clients.consumer.Consumer<?, ?> consumer) {}
    }

    private static final ConsumerListener SILENT = new ConsumerListener() {};

    private final Map<String, Object> properties;
    private @Nullable Deserializer<K> keys;
    private @Nullable Deserializer<V> values;
    private List<String> topics = List.of();
    private @Nullable Pattern pattern;
    private List<TopicPartition> partitions = List.of();
    private @Nullable Supplier<Scheduler> scheduler;
    private PartitionListeners listeners = PartitionListeners.NONE;
    private ConsumerListener consumerListener = SILENT;
    private boolean acknowledgesAllBefore;

    private ReceiverOptions(Map<String, Object> properties) {
        this.properties = new HashMap<>(properties);
    }

    private ReceiverOptions<K, V> with(Consumer<ReceiverOptions<K, V>> change) {
        ReceiverOptions<K, V> copy = new ReceiverOptions<>(properties);
        copy.keys = keys;
        copy.values = values;
        copy.topics = topics;
        copy.pattern = pattern;
        copy.partitions = partitions;
        copy.scheduler = scheduler;
        copy.listeners = listeners;
        copy.consumerListener = consumerListener;
        copy.acknowledgesAllBefore = acknowledgesAllBefore;
        change.accept(copy);
        return copy;
    }

    /** Creates options from the properties of Kafka's consumer. */
    public static <K, V> ReceiverOptions<K, V> create(Map<String, Object> properties) {
        return new ReceiverOptions<>(properties);
    }

    /** Like {@link #create(Map)}. */
    public static <K, V> ReceiverOptions<K, V> create(Properties properties) {
        Map<String, Object> all = new HashMap<>();
        properties.forEach((name, value) -> all.put(name.toString(), value));
        return create(all);
    }

    public static <K, V> ReceiverOptions<K, V> create() {
        return create(Map.of());
    }

    public ReceiverOptions<K, V> consumerProperty(String name, Object value) {
        return with(copy -> copy.properties.put(name, value));
    }

    public ReceiverOptions<K, V> withKeyDeserializer(Deserializer<K> other) {
        return with(copy -> copy.keys = other);
    }

    public ReceiverOptions<K, V> withValueDeserializer(Deserializer<V> other) {
        return with(copy -> copy.values = other);
    }

    public ReceiverOptions<K, V> subscription(Collection<String> some) {
        return with(copy -> copy.read(List.copyOf(some), null, List.of()));
    }

    /** Subscribes to all topics whose whole name matches the pattern. */
    public ReceiverOptions<K, V> subscription(Pattern matching) {
        return with(copy -> copy.read(List.of(), matching, List.of()));
    }

    /**
     * Reads exactly these partitions, without joining the group. The group only stores the offsets, and must have no
     * members.
     */
    public ReceiverOptions<K, V> assignment(Collection<TopicPartition> some) {
        return with(copy -> copy.read(List.of(), null, List.copyOf(some)));
    }

    private void read(List<String> some, @Nullable Pattern matching, List<TopicPartition> chosen) {
        topics = some;
        pattern = matching;
        partitions = chosen;
    }

    /**
     * Adds a listener for newly assigned partitions. It runs on the subscriber's Vert.x context, or on an event loop.
     */
    public ReceiverOptions<K, V> addAssignListener(Consumer<Collection<ReceiverPartition>> listener) {
        return with(copy -> copy.listeners = listeners.withAssigned(listener));
    }

    /** Adds a listener for revoked partitions. It runs after the final commit of their acknowledged records. */
    public ReceiverOptions<K, V> addRevokeListener(Consumer<Collection<ReceiverPartition>> listener) {
        return with(copy -> copy.listeners = listeners.withRevoked(listener));
    }

    public ReceiverOptions<K, V> clearAssignListeners() {
        return with(copy -> copy.listeners = new PartitionListeners(List.of(), listeners.revoked()));
    }

    public ReceiverOptions<K, V> clearRevokeListeners() {
        return with(copy -> copy.listeners = new PartitionListeners(listeners.assigned(), List.of()));
    }

    /** Sets the listener, or removes it if the argument is null. */
    public ReceiverOptions<K, V> consumerListener(@Nullable ConsumerListener listener) {
        return with(copy -> copy.consumerListener = listener == null ? SILENT : listener);
    }

    /**
     * Sets the scheduler on which records arrive. By default they arrive on an event loop, which must not be blocked.
     */
    public ReceiverOptions<K, V> schedulerSupplier(Supplier<Scheduler> supplier) {
        return with(copy -> copy.scheduler = supplier);
    }

    /**
     * Selects whether an acknowledgement covers one record or all earlier records of its partition too.
     *
     * @param records 0 to cover all earlier records, as Reactor Kafka does by default; use it if the application
     *     acknowledges only the last of several. With any other value, and by default, each record is acknowledged
     *     separately and in any order
     */
    public ReceiverOptions<K, V> maxDeferredCommits(int records) {
        return with(copy -> copy.acknowledgesAllBefore = records == 0);
    }

    /**
     * Has no effect, like the seven setters below. The receiver commits about once a second, and retries until the
     * commit succeeds.
     */
    public ReceiverOptions<K, V> commitInterval(Duration interval) {
        return this;
    }

    public ReceiverOptions<K, V> commitBatchSize(int records) {
        return this;
    }

    public ReceiverOptions<K, V> atmostOnceCommitAheadSize(int records) {
        return this;
    }

    public ReceiverOptions<K, V> maxCommitAttempts(int attempts) {
        return this;
    }

    public ReceiverOptions<K, V> commitRetryInterval(Duration interval) {
        return this;
    }

    public ReceiverOptions<K, V> maxDelayRebalance(Duration delay) {
        return this;
    }

    public ReceiverOptions<K, V> pollTimeout(Duration timeout) {
        return this;
    }

    public ReceiverOptions<K, V> closeTimeout(Duration timeout) {
        return this;
    }

    // Getters

    public Map<String, Object> consumerProperties() {
        return new HashMap<>(properties);
    }

    /** Returns a property, or null if it is not set. The getters below also return null for unset values. */
    public @Nullable Object consumerProperty(String name) {
        return properties.get(name);
    }

    public @Nullable String groupId() {
        return properties.get("group.id") instanceof String group ? group : null;
    }

    public @Nullable Deserializer<K> keyDeserializer() {
        return keys;
    }

    public @Nullable Deserializer<V> valueDeserializer() {
        return values;
    }

    public @Nullable Collection<String> subscriptionTopics() {
        return topics.isEmpty() ? null : topics;
    }

    public @Nullable Pattern subscriptionPattern() {
        return pattern;
    }

    public @Nullable Collection<TopicPartition> assignment() {
        return partitions.isEmpty() ? null : partitions;
    }

    /** Returns the id that identifies the streams in the brokers' logs and quotas. */
    public String clientId() {
        return properties.getOrDefault("client.id", "tailrace").toString();
    }

    // Used by the receiver

    @Nullable
    Supplier<Scheduler> scheduler() {
        return scheduler;
    }

    ConsumerListener consumerListener() {
        return consumerListener;
    }

    /** Returns the maximum number of records in a batch or transaction. */
    int maxBatchSize() {
        return Integer.parseInt(
                properties.getOrDefault("max.poll.records", 500).toString().trim());
    }

    boolean acknowledgesAllBefore() {
        return acknowledgesAllBefore;
    }

    KafkaProperties properties() {
        return new KafkaProperties(properties);
    }

    Deserializer<K> keys() {
        return keys == null ? properties().deserializer(true) : keys;
    }

    Deserializer<V> values() {
        return values == null ? properties().deserializer(false) : values;
    }

    String group() {
        String group = groupId();
        if (group == null) {
            throw new IllegalArgumentException("group.id is missing");
        }
        return group;
    }

    /** Returns the membership for one stream. */
    Membership membership(Steering steering) {
        return listeners.listen(properties().apply(membership()), steering);
    }

    private Membership membership() {
        if (pattern != null) {
            return Membership.matching(group(), pattern);
        }
        if (!partitions.isEmpty()) {
            return Membership.ofPartitions(group(), partitions);
        }
        if (topics.isEmpty()) {
            throw new IllegalArgumentException("no topics are set; call subscription() or assignment()");
        }
        return Membership.of(group(), topics.toArray(new String[0]));
    }
}
