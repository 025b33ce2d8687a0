// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.record.internal.CompressionType;

/** The options of a {@link TailraceClient}. Immutable; start with {@link #of}. */
public final class ClientOptions extends KafkasCompression<CompressionType> {

    private final Values values;

    private ClientOptions(Values values) {
        this.values = values;
    }

    /** With all that can be said; {@code compression} as in {@link #withCompression(Enum)}. */
    public ClientOptions(
            List<String> bootstrapServers,
            String clientId,
            Duration requestTimeout,
            Duration deliveryTimeout,
            Enum<?> compression,
            int maxBatchBytes,
            long maxPendingBytes,
            int maxFetchBytes,
            ClientSecurity security) {
        this(new Values(
                bootstrapServers,
                clientId,
                requestTimeout,
                deliveryTimeout,
                Compression.valueOf(compression.name()),
                maxBatchBytes,
                maxPendingBytes,
                maxFetchBytes,
                security));
    }

    /** With defaults for all else; {@code bootstrapServers} is a list of {@code host:port}, separated by commas. */
    public static ClientOptions of(String bootstrapServers) {
        return new ClientOptions(new Values(
                List.of(bootstrapServers.trim().split("\\s*,\\s*")),
                "tailrace",
                Duration.ofSeconds(30),
                Duration.ofMinutes(2),
                Compression.NONE,
                512 << 10,
                32 << 20,
                8 << 20,
                ClientSecurity.none()));
    }

    /** {@code host:port} of some brokers; the others are learned from them. */
    public List<String> bootstrapServers() {
        return values.bootstrapServers;
    }

    /** What brokers call this client in their logs. */
    public String clientId() {
        return values.clientId;
    }

    /** How long one request may take before its connection is given up. */
    public Duration requestTimeout() {
        return values.requestTimeout;
    }

    /** How long a record is tried before its {@code send} fails; also for other answers that are worth waiting for. */
    public Duration deliveryTimeout() {
        return values.deliveryTimeout;
    }

    /** Largest batch before compression, for one partition. */
    public int maxBatchBytes() {
        return values.maxBatchBytes;
    }

    /** Records that are sent and not acknowledged; above that {@code send} fails at once. */
    public long maxPendingBytes() {
        return values.maxPendingBytes;
    }

    /** Of one answer to a fetch; each broker has at most one of them waiting here for each stream. */
    public int maxFetchBytes() {
        return values.maxFetchBytes;
    }

    /** None for brokers that are open to all. */
    public ClientSecurity security() {
        return values.security;
    }

    /** How batches are packed, whatever kafka-clients there is. */
    Compression packing() {
        return values.compression;
    }

    @Override
    Object inKafkasWords() {
        return CompressionType.valueOf(values.compression.name());
    }

    public ClientOptions withClientId(String id) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                id,
                values.requestTimeout,
                values.deliveryTimeout,
                values.compression,
                values.maxBatchBytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                values.security));
    }

    public ClientOptions withRequestTimeout(Duration timeout) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                timeout,
                values.deliveryTimeout,
                values.compression,
                values.maxBatchBytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                values.security));
    }

    public ClientOptions withDeliveryTimeout(Duration timeout) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                timeout,
                values.compression,
                values.maxBatchBytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                values.security));
    }

    public ClientOptions withCompression(Compression type) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                values.deliveryTimeout,
                type,
                values.maxBatchBytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                values.security));
    }

    /** As {@link #withCompression(Compression)}, with an enum of the same names, such as the one of kafka-clients, which has another package in each of its versions. */
    public ClientOptions withCompression(Enum<?> type) {
        return withCompression(Compression.valueOf(type.name()));
    }

    public ClientOptions withMaxBatchBytes(int bytes) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                values.deliveryTimeout,
                values.compression,
                bytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                values.security));
    }

    public ClientOptions withMaxPendingBytes(long bytes) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                values.deliveryTimeout,
                values.compression,
                values.maxBatchBytes,
                bytes,
                values.maxFetchBytes,
                values.security));
    }

    public ClientOptions withMaxFetchBytes(int bytes) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                values.deliveryTimeout,
                values.compression,
                values.maxBatchBytes,
                values.maxPendingBytes,
                bytes,
                values.security));
    }

    public ClientOptions withSecurity(ClientSecurity other) {
        return new ClientOptions(new Values(
                values.bootstrapServers,
                values.clientId,
                values.requestTimeout,
                values.deliveryTimeout,
                values.compression,
                values.maxBatchBytes,
                values.maxPendingBytes,
                values.maxFetchBytes,
                other));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClientOptions it && values.equals(it.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    @Override
    public String toString() {
        return values.toString().replaceFirst("Values", "ClientOptions");
    }

    private record Values(
            List<String> bootstrapServers,
            String clientId,
            Duration requestTimeout,
            Duration deliveryTimeout,
            Compression compression,
            int maxBatchBytes,
            long maxPendingBytes,
            int maxFetchBytes,
            ClientSecurity security) {

        private Values {
            bootstrapServers = List.copyOf(bootstrapServers);
            if (bootstrapServers.isEmpty()) {
                throw new IllegalArgumentException("bootstrapServers names no broker");
            }
            bootstrapServers.forEach(Brokers::address);
            if (requestTimeout.toMillis() < 1 || deliveryTimeout.isNegative()) {
                throw new IllegalArgumentException("a request timeout of %s and a delivery timeout of %s are too short"
                        .formatted(requestTimeout, deliveryTimeout));
            }
        }
    }
}
