// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.mutiny.Uni;
import io.smallrye.reactive.messaging.kafka.DeserializationFailureHandler;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deserializes the keys or the values of a channel, and applies its settings for unreadable ones. */
final class ChannelDeserializer {

    /** Finds the application's failure handlers by their identifiers. */
    interface Handlers extends Function<String, Optional<DeserializationFailureHandler<Object>>> {}

    private static final Logger log = LoggerFactory.getLogger(IncomingChannel.class);

    private final String channel;
    private final boolean isKey;
    private final Deserializer<Object> deserializer;
    private final @Nullable DeserializationFailureHandler<Object> handler;
    private final boolean deliversNull;

    ChannelDeserializer(Channel channel, boolean isKey, Handlers handlers) {
        this.channel = channel.name();
        this.isKey = isKey;
        this.deserializer = channel.properties().deserializer(isKey);
        // As in SmallRye's connector, unreadable records go to a dead letter queue even if
        // fail-on-deserialization-failure is false.
        this.deliversNull = !channel.is("fail-on-deserialization-failure", true)
                && !channel.text("failure-strategy", "").equals("dead-letter-queue");
        String setting = (isKey ? "key" : "value") + "-deserialization-failure-handler";
        String identifier = channel.text(setting, "");
        this.handler = identifier.isEmpty() ? null : handlers.apply(identifier).orElse(null);
        if (handler == null && !identifier.isEmpty()) {
            log.warn(
                    "channel {}: {}={} has no effect, because no bean has this @Identifier",
                    channel.name(),
                    setting,
                    identifier);
        }
    }

    /**
     * Returns true if {@link #read} may block, because it calls a failure handler. Handlers expect a polling thread,
     * and sleep between their retries.
     */
    boolean mayBlock() {
        return handler != null;
    }

    @Nullable
    Object read(ConsumerRecord<byte[], byte[]> raw) {
        byte[] bytes = isKey ? raw.key() : raw.value();
        if (handler != null) {
            return handler.decorateDeserialization(
                    Uni.createFrom().item(() -> deserializer.deserialize(raw.topic(), raw.headers(), bytes)),
                    raw.topic(),
                    isKey,
                    deserializer.getClass().getName(),
                    bytes,
                    raw.headers());
        }
        try {
            return deserializer.deserialize(raw.topic(), raw.headers(), bytes);
        } catch (RuntimeException unreadable) {
            if (!deliversNull) {
                throw unreadable;
            }
            log.warn(
                    "channel {}: offset {} of {}-{} cannot be read, the message has null instead",
                    channel,
                    raw.offset(),
                    raw.topic(),
                    raw.partition(),
                    unreadable);
            return null;
        }
    }
}
