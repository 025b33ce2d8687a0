// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.reactive.messaging.kafka.api.IncomingKafkaRecordBatchMetadata;
import io.smallrye.reactive.messaging.kafka.api.IncomingKafkaRecordMetadata;
import io.tailrace.client.Delivery;
import io.tailrace.client.Membership;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.eclipse.microprofile.reactive.messaging.Message;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers the records of a group as messages, one by one or in batches. */
final class IncomingChannel {

    private record Received(Delivery<byte[], byte[]> delivery, ConsumerRecord<Object, Object> record) {}

    private static final Logger log = LoggerFactory.getLogger(IncomingChannel.class);

    private static final int DEFAULT_MAX_POLL_RECORDS = 500;

    private final Channel channel;
    private final TailraceClient client;
    private final Vertx vertx;
    private final ChannelDeserializer keys;
    private final ChannelDeserializer values;
    private final FailureStrategy strategy;

    IncomingChannel(Channel channel, TailraceClient client, Vertx vertx, ChannelDeserializer.Handlers handlers) {
        this.channel = channel;
        this.client = client;
        this.vertx = vertx;
        this.keys = new ChannelDeserializer(channel, true, handlers);
        this.values = new ChannelDeserializer(channel, false, handlers);
        this.strategy = new FailureStrategy(channel, client);
        if (channel.text("commit-strategy", "").equals("ignore")) {
            throw new IllegalArgumentException(
                    channel.unsupported("commit-strategy").getMessage() + "; remove it, transactions do not need it");
        }
    }

    Multi<Message<?>> messages() {
        // Deserialize one record at a time, so that no transaction commits an offset beyond a record whose dead letter
        // is still being written.
        Multi<Received> received = client.consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer())
                .join(channel.properties().apply(membership()))
                .onItem()
                .transformToUniAndConcatenate(this::receive);
        Multi<Message<?>> messages = channel.is("batch", false)
                ? Batches.of(received, Math.max(1, channel.number("max.poll.records", DEFAULT_MAX_POLL_RECORDS)), vertx)
                        .map(this::batch)
                : received.map(this::message);
        Multi<Message<?>> all = Multi.createBy()
                .merging()
                .withRequests(1)
                .streams(messages, strategy.<Message<?>>end())
                .onFailure()
                .invoke(cause -> {
                    strategy.endChannel(cause);
                    log.error("channel {} has failed and stops reading", channel.name(), cause);
                });
        return channel.is("broadcast", false) ? all.broadcast().toAllSubscribers() : all;
    }

    private Membership membership() {
        String group = channel.text("group.id", "");
        if (group.isEmpty()) {
            group = UUID.randomUUID().toString();
            log.warn(
                    "channel {} has no group.id: after a restart it does not continue at its committed offsets",
                    channel.name());
        }
        String topic = channel.text("topic", channel.plainName());
        if (channel.is("pattern", false)) {
            return Membership.matching(group, Pattern.compile(topic));
        }
        return Membership.of(group, channel.text("topics", topic).trim().split("\\s*,\\s*"));
    }

    /** The item is null if the record is unreadable, and the failure strategy has handled it. */
    private Uni<Received> receive(Delivery<byte[], byte[]> delivery) {
        Uni<Received> received = keys.mayBlock() || values.mayBlock()
                ? Uni.createFrom().emitter(result -> vertx.executeBlocking(() -> deserialize(delivery), false)
                        .onSuccess(result::complete)
                        .onFailure(result::fail))
                : Uni.createFrom().item(() -> deserialize(delivery));
        return received.onFailure().recoverWithUni(unreadable -> Uni.createFrom()
                .completionStage(strategy.apply(List.of(delivery), unreadable))
                .chain(() -> Uni.createFrom().<Received>nullItem()));
    }

    private Received deserialize(Delivery<byte[], byte[]> delivery) {
        ConsumerRecord<byte[], byte[]> raw = delivery.record();
        return new Received(
                delivery,
                new ConsumerRecord<>(
                        raw.topic(),
                        raw.partition(),
                        raw.offset(),
                        raw.timestamp(),
                        raw.timestampType(),
                        raw.serializedKeySize(),
                        raw.serializedValueSize(),
                        keys.read(raw),
                        values.read(raw),
                        raw.headers(),
                        raw.leaderEpoch()));
    }

    private Message<?> message(Received one) {
        return new ReceivedMessage<>(
                one.record().value(),
                new IncomingKafkaRecordMetadata<>(one.record(), channel.name()),
                new Receipt(strategy, List.of(one.delivery())));
    }

    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 has no other constructor of ConsumerRecords
    private Message<?> batch(List<Received> batch) {
        Map<TopicPartition, List<ConsumerRecord<Object, Object>>> records = new LinkedHashMap<>();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (Received one : batch) {
            TopicPartition partition =
                    new TopicPartition(one.record().topic(), one.record().partition());
            records.computeIfAbsent(partition, first -> new ArrayList<>()).add(one.record());
            offsets.put(partition, new OffsetAndMetadata(one.record().offset()));
        }
        List<Message<?>> parts = batch.stream().<Message<?>>map(this::message).toList();
        return new ReceivedMessage<>(
                batch.stream().map(one -> one.record().value()).toList(),
                new IncomingKafkaRecordBatchMetadata<>(
                        new ConsumerRecords<>(records), parts, channel.name(), -1, offsets, -1),
                new Receipt(strategy, batch.stream().map(Received::delivery).toList()));
    }

    /** Returns the failure that has ended this channel, if any. */
    Optional<String> failure() {
        return strategy.failure().map(Throwable::toString);
    }
}
