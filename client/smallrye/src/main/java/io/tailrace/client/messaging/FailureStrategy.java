// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.internal.consume.RecordFailures;
import io.tailrace.client.internal.produce.DeadLetters;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a channel's {@code failure-strategy} to records that are nacked or unreadable. */
final class FailureStrategy {

    enum Kind {
        FAIL,
        IGNORE,
        DEAD_LETTER
    }

    private static final Logger log = LoggerFactory.getLogger(IncomingChannel.class);

    private final Channel channel;
    private final Kind kind;
    private final Producer<byte[], byte[]> deadLetters;

    /** Completes with the failure that ends the channel. */
    private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();

    FailureStrategy(Channel channel, TailraceClient client) {
        this.channel = channel;
        this.deadLetters = client.producer(new ByteArraySerializer(), new ByteArraySerializer());
        this.kind = switch (channel.text("failure-strategy", "fail")) {
            case "fail" -> Kind.FAIL;
            case "ignore" -> Kind.IGNORE;
            case "dead-letter-queue" -> Kind.DEAD_LETTER;
            default -> throw channel.unsupported("failure-strategy");
        };
    }

    Kind kind() {
        return kind;
    }

    /**
     * Applies the strategy to failed records. Completes when they are skipped or dead-lettered, and acknowledged. If
     * the result fails, the channel stops.
     */
    CompletionStage<Void> apply(List<Delivery<byte[], byte[]>> deliveries, Throwable cause) {
        Uni<?> applied = kind == Kind.FAIL
                ? Uni.createFrom().failure(() -> withPosition(deliveries, cause))
                : Multi.createFrom()
                        .iterable(deliveries)
                        .onItem()
                        .transformToUniAndConcatenate(
                                delivery -> setAside(delivery.record(), cause).invoke(delivery::acknowledge))
                        .onItem()
                        .ignoreAsUni();
        return applied.onFailure().invoke(this::endChannel).replaceWithVoid().subscribeAsCompletionStage();
    }

    private static Throwable withPosition(List<Delivery<byte[], byte[]>> deliveries, Throwable cause) {
        ConsumerRecord<byte[], byte[]> first = deliveries.get(0).record();
        RecordFailures.attach(partition(first), first.offset(), deliveries.size(), cause);
        return cause;
    }

    private static TopicPartition partition(ConsumerRecord<?, ?> record) {
        return new TopicPartition(record.topic(), record.partition());
    }

    private Uni<Void> setAside(ConsumerRecord<byte[], byte[]> record, Throwable cause) {
        if (kind == Kind.IGNORE) {
            log.warn("offset {} of {}-{} is skipped", record.offset(), record.topic(), record.partition(), cause);
            return Uni.createFrom().voidItem();
        }
        String topic = channel.text("dead-letter-queue.topic", "dead-letter-topic-" + channel.plainName());
        return DeadLetters.sendFirstThatFits(
                        DeadLetters.headers(
                                record.headers(),
                                channel.text("group.id", ""),
                                partition(record),
                                record.offset(),
                                record.timestamp(),
                                cause),
                        headers -> deadLetters.send(
                                new ProducerRecord<>(topic, null, record.key(), record.value(), headers)))
                .onFailure(DeadLetters::isRetriable)
                .retry()
                .withBackOff(Duration.ofMillis(100), Duration.ofSeconds(5))
                .indefinitely()
                .onFailure()
                .transform(unwritten ->
                        RecordFailures.unwritten(partition(record), record.offset(), cause, topic, unwritten))
                .invoke(() -> log.warn(
                        "channel {}: offset {} of {}-{} goes to the dead letter queue: {}",
                        channel.name(),
                        record.offset(),
                        record.topic(),
                        record.partition(),
                        RecordFailures.describe(cause)));
    }

    void endChannel(Throwable cause) {
        fatal.complete(cause);
    }

    /** Returns the failure that has ended the channel, if any. */
    Optional<Throwable> failure() {
        return Optional.ofNullable(fatal.getNow(null));
    }

    /** Returns a stream without items that fails when a fatal error stops the channel. */
    <T> Multi<T> end() {
        // A copy, because a subscriber that cancels would cancel the future for all.
        return Uni.createFrom().completionStage(fatal::copy).onItem().transformToMulti(cause -> Multi.createFrom()
                .failure(cause));
    }
}
