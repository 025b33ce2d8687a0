// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.reactive.messaging.kafka.Record;
import io.smallrye.reactive.messaging.kafka.api.OutgoingKafkaRecordMetadata;
import io.tailrace.client.KafkaProperties;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow.Subscriber;
import java.util.concurrent.Flow.Subscription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.eclipse.microprofile.reactive.messaging.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes messages as records, in their order. A message is acknowledged when its record is written. */
final class OutgoingChannel implements Subscriber<Message<?>> {

    private static final Logger log = LoggerFactory.getLogger(OutgoingChannel.class);

    private final Channel channel;
    private final Producer<Object, Object> producer;
    private final int maxInFlight;
    private final boolean waitsForWrite;
    private final String defaultTopic;
    private final @Nullable String defaultKey;
    private final int defaultPartition;
    private volatile @Nullable Subscription messages;

    OutgoingChannel(Channel channel, TailraceClient client) {
        this.channel = channel;
        KafkaProperties properties = channel.properties();
        this.producer = properties.apply(client.producer(properties.serializer(true), properties.serializer(false)));
        this.maxInFlight = Math.max(1, channel.number("max-inflight-messages", 1_024));
        this.waitsForWrite = channel.is("waitForWriteCompletion", true);
        this.defaultTopic = channel.text("topic", channel.name());
        String key = channel.text("key", "");
        this.defaultKey = key.isEmpty() ? null : key;
        this.defaultPartition = channel.number("partition", -1);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        messages = subscription;
        subscription.request(maxInFlight);
    }

    @Override
    public void onNext(Message<?> message) {
        producer.send(record(message))
                .subscribe()
                .with(
                        written -> {
                            if (waitsForWrite) {
                                settled(message.ack(), message);
                            }
                            next();
                        },
                        failure -> {
                            log.error("channel {}: a record could not be written", channel.name(), failure);
                            if (waitsForWrite) {
                                settled(message.nack(failure), message);
                            }
                            next();
                        });
        if (!waitsForWrite) {
            settled(message.ack(), message);
        }
    }

    /** Logs the failure of an ack or nack. */
    void settled(CompletionStage<Void> settlement, Message<?> message) {
        settlement.whenComplete((done, failure) -> {
            if (failure != null) {
                log.warn("channel {}: {} could not be acknowledged", channel.name(), message, failure);
            }
        });
    }

    private void next() {
        Subscription upstream = messages;
        if (upstream != null) {
            upstream.request(1);
        }
    }

    Channel channel() {
        return channel;
    }

    Producer<Object, Object> producer() {
        return producer;
    }

    ProducerRecord<Object, Object> record(Message<?> message) {
        Object payload = message.getPayload();
        if (payload instanceof ProducerRecord<?, ?> whole) {
            return new ProducerRecord<>(
                    whole.topic() == null ? defaultTopic : whole.topic(),
                    whole.partition(),
                    whole.timestamp(),
                    whole.key(),
                    whole.value(),
                    whole.headers());
        }
        Object key = defaultKey;
        if (payload instanceof Record<?, ?> pair) {
            key = pair.key();
            payload = pair.value();
        }
        OutgoingKafkaRecordMetadata<?> metadata =
                message.getMetadata(OutgoingKafkaRecordMetadata.class).orElse(null);
        int partition = metadata == null || metadata.getPartition() < 0 ? defaultPartition : metadata.getPartition();
        return new ProducerRecord<>(
                metadata == null || metadata.getTopic() == null ? defaultTopic : metadata.getTopic(),
                partition < 0 ? null : partition,
                metadata == null || metadata.getTimestamp() == null
                        ? null
                        : metadata.getTimestamp().toEpochMilli(),
                metadata == null || metadata.getKey() == null ? key : metadata.getKey(),
                payload,
                metadata == null ? null : metadata.getHeaders());
    }

    @Override
    public void onError(Throwable failure) {
        log.error("channel {} has failed and stops writing", channel.name(), failure);
    }

    @Override
    public void onComplete() {
        log.debug("channel {} has completed", channel.name());
    }
}
