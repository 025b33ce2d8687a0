// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.KafkaProperties;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/** The options of a {@link KafkaSender}. Immutable: each setter returns a changed copy. */
public final class SenderOptions<K, V> {

    /** Is notified when a sender is created or closed. */
    public interface ProducerListener {

        /** @param producer the view that {@link KafkaSender#doOnProducer} describes; it has no metrics */
        default void producerAdded(String id, Producer<?, ?> producer) {}

        default void producerRemoved(String id, Producer<?, ?> producer) {}
    }

    private static final ProducerListener SILENT = new ProducerListener() {};

    private final Map<String, Object> properties;
    private @Nullable Serializer<K> keys;
    private @Nullable Serializer<V> values;
    private int maxInFlight = 256;
    private boolean stopOnError = true;
    private Duration closeTimeout = Duration.ofSeconds(30);
    private @Nullable Scheduler scheduler;
    private ProducerListener producerListener = SILENT;

    private SenderOptions(Map<String, Object> properties) {
        this.properties = new HashMap<>(properties);
    }

    private SenderOptions<K, V> with(Consumer<SenderOptions<K, V>> change) {
        SenderOptions<K, V> copy = new SenderOptions<>(properties);
        copy.keys = keys;
        copy.values = values;
        copy.maxInFlight = maxInFlight;
        copy.stopOnError = stopOnError;
        copy.closeTimeout = closeTimeout;
        copy.scheduler = scheduler;
        copy.producerListener = producerListener;
        change.accept(copy);
        return copy;
    }

    /** Creates options from the properties of Kafka's producer. */
    public static <K, V> SenderOptions<K, V> create(Map<String, Object> properties) {
        return new SenderOptions<>(properties);
    }

    /** Like {@link #create(Map)}. */
    public static <K, V> SenderOptions<K, V> create(Properties properties) {
        Map<String, Object> all = new HashMap<>();
        properties.forEach((name, value) -> all.put(name.toString(), value));
        return create(all);
    }

    public static <K, V> SenderOptions<K, V> create() {
        return create(Map.of());
    }

    public SenderOptions<K, V> producerProperty(String name, Object value) {
        return with(copy -> copy.properties.put(name, value));
    }

    public SenderOptions<K, V> withKeySerializer(Serializer<K> other) {
        return with(copy -> copy.keys = other);
    }

    public SenderOptions<K, V> withValueSerializer(Serializer<V> other) {
        return with(copy -> copy.values = other);
    }

    /** Sets the maximum number of records in flight for each stream. The default is 256. */
    public SenderOptions<K, V> maxInFlight(int records) {
        return with(copy -> copy.maxInFlight = records);
    }

    /**
     * Sets whether the first failed record fails the stream, which is the default. Otherwise its result has the
     * exception, and the stream continues.
     */
    public SenderOptions<K, V> stopOnError(boolean stops) {
        return with(copy -> copy.stopOnError = stops);
    }

    /** Sets how long {@link KafkaSender#close} waits for records in flight. The default is 30 seconds. */
    public SenderOptions<K, V> closeTimeout(Duration timeout) {
        return with(copy -> copy.closeTimeout = timeout);
    }

    /**
     * Sets the scheduler on which results arrive. By default they arrive on an event loop, which must not be blocked.
     */
    public SenderOptions<K, V> scheduler(Scheduler other) {
        return with(copy -> copy.scheduler = other);
    }

    /** Sets the listener, or removes it if the argument is null. */
    public SenderOptions<K, V> producerListener(@Nullable ProducerListener listener) {
        return with(copy -> copy.producerListener = listener == null ? SILENT : listener);
    }

    // Getters

    public Map<String, Object> producerProperties() {
        return new HashMap<>(properties);
    }

    /** Returns a property, or null if it is not set. The getters below also return null for unset values. */
    public @Nullable Object producerProperty(String name) {
        return properties.get(name);
    }

    public @Nullable Serializer<K> keySerializer() {
        return keys;
    }

    public @Nullable Serializer<V> valueSerializer() {
        return values;
    }

    public @Nullable String transactionalId() {
        return properties.get("transactional.id") instanceof String id ? id : null;
    }

    /** Returns the id that identifies the sender in the brokers' logs and quotas. */
    public String clientId() {
        return properties.getOrDefault("client.id", "tailrace").toString();
    }

    public int maxInFlight() {
        return maxInFlight;
    }

    public boolean stopOnError() {
        return stopOnError;
    }

    public Duration closeTimeout() {
        return closeTimeout;
    }

    // Used by the sender

    @Nullable
    Scheduler scheduler() {
        return scheduler;
    }

    ProducerListener producerListener() {
        return producerListener;
    }

    KafkaProperties properties() {
        return new KafkaProperties(properties);
    }

    Serializer<K> keys() {
        return keys == null ? properties().serializer(true) : keys;
    }

    Serializer<V> values() {
        return values == null ? properties().serializer(false) : values;
    }
}
