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
    private final int atOnce;
    private final boolean waits;
    private final String usualTopic;
    private final @Nullable String usualKey;
    private final int usualPartition;
    private volatile @Nullable Subscription messages;

    OutgoingChannel(Channel channel, TailraceClient client) {
        this.channel = channel;
        KafkaProperties properties = channel.properties();
        this.producer = properties.apply(client.producer(properties.serializer(true), properties.serializer(false)));
        this.atOnce = Math.max(1, channel.number("max-inflight-messages", 1_024));
        this.waits = channel.is("waitForWriteCompletion", true);
        this.usualTopic = channel.text("topic", channel.name());
        String key = channel.text("key", "");
        this.usualKey = key.isEmpty() ? null : key;
        this.usualPartition = channel.number("partition", -1);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        messages = subscription;
        subscription.request(atOnce);
    }

    @Override
    public void onNext(Message<?> message) {
        producer.send(record(message))
                .subscribe()
                .with(
                        written -> {
                            if (waits) {
                                settled(message.ack(), message);
                            }
                            next();
                        },
                        failure -> {
                            log.error("channel {}: a record could not be written", channel.name(), failure);
                            if (waits) {
                                settled(message.nack(failure), message);
                            }
                            next();
                        });
        if (!waits) {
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
                    whole.topic() == null ? usualTopic : whole.topic(),
                    whole.partition(),
                    whole.timestamp(),
                    whole.key(),
                    whole.value(),
                    whole.headers());
        }
        Object key = usualKey;
        if (payload instanceof Record<?, ?> pair) {
            key = pair.key();
            payload = pair.value();
        }
        OutgoingKafkaRecordMetadata<?> said =
                message.getMetadata(OutgoingKafkaRecordMetadata.class).orElse(null);
        int partition = said == null || said.getPartition() < 0 ? usualPartition : said.getPartition();
        return new ProducerRecord<>(
                said == null || said.getTopic() == null ? usualTopic : said.getTopic(),
                partition < 0 ? null : partition,
                said == null || said.getTimestamp() == null
                        ? null
                        : said.getTimestamp().toEpochMilli(),
                said == null || said.getKey() == null ? key : said.getKey(),
                payload,
                said == null ? null : said.getHeaders());
    }

    @Override
    public void onError(Throwable failure) {
        log.error("channel {} writes nothing more", channel.name(), failure);
    }

    @Override
    public void onComplete() {
        log.debug("channel {} has come to its end", channel.name());
    }
}
