// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.broker.bus.ShardSplit.Shard;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.BeginVerification;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.append.RecordReader;
import io.tailrace.log.producer.TransactionTerms;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/** Splits one produce request by shard, checks and sends the parts, and writes their results into the response. */
final class ProduceSplit {

    /** Confirms with the coordinator that partitions belong to a producer's ongoing transaction. */
    interface Coordinator {
        Future<Errors> confirm(long producerId, short producerEpoch, Set<TopicPartition> partitions);
    }

    /**
     * The maximum number of partitions in one message. A shard loads all logs of a message, and can evict others only
     * between messages.
     */
    private static final int MAX_PARTS = 2_000;

    private final ShardSplit<Append.Part, PartitionProduceResponse> split;
    private final boolean byTopicId;
    private final EarlyRejections refused;
    private final Set<PartitionKey> trusted = new HashSet<>(0);
    private Map<PartitionProduceResponse, NamedSchemas> named = Collections.emptyMap();
    private Errors firstError = Errors.NONE;

    ProduceSplit(Bus bus, boolean byTopicId, EarlyRejections refused) {
        this.split = new ShardSplit<>(bus, MAX_PARTS);
        this.refused = refused;
        this.byTopicId = byTopicId;
    }

    /** Returns true if the request names topics by their ids. */
    boolean isByTopicId() {
        return byTopicId;
    }

    /** Returns true if any partition was refused. */
    boolean hasFailed() {
        return firstError != Errors.NONE;
    }

    /** Returns the error of the first rejected partition. */
    ApiException failure() {
        return firstError.exception();
    }

    private void note(Errors error) {
        if (firstError == Errors.NONE) {
            firstError = error;
        }
    }

    void refuse(PartitionProduceResponse answer, Errors error) {
        note(error);
        answer.setErrorCode(error.code()).setBaseOffset(-1);
    }

    void add(PartitionKey partition, ByteBuffer batches, PartitionProduceResponse answer) {
        split.add(partition, new Append.Part(partition, -1, batches), answer);
    }

    /** Skips the record check for this partition, because its topic has disabled it. */
    void trust(PartitionKey partition) {
        trusted.add(partition);
    }

    /** Requires the batch of this response entry to use registered schemas. */
    void inspect(PartitionProduceResponse answer, NamedSchemas schemas) {
        named = named.isEmpty() ? new IdentityHashMap<>(2) : named;
        named.put(answer, schemas);
    }

    /** After the batches are read, refuses those that fail schema validation. */
    Future<Void> validate(Future<Void> read, SchemaValidation validation) {
        if (named.isEmpty()) {
            return read;
        }
        return read.succeeded() ? validate(validation) : read.compose(done -> validate(validation));
    }

    private Future<Void> validate(SchemaValidation validation) {
        List<Future<?>> checks = new ArrayList<>(0);
        named.forEach((answer, schemas) -> {
            if (!validation.passesAtOnce(schemas)) {
                checks.add(validation.rejection(schemas).andThen(checked -> checked.result()
                        .ifPresent(why -> reject(answer, why))));
            }
        });
        return checks.isEmpty() ? Future.succeededFuture() : Future.all(checks).mapEmpty();
    }

    @SuppressWarnings("ReferenceEquality") // response entries of different topics can be equal
    private void reject(PartitionProduceResponse answer, Append.Result why) {
        for (Shard<Append.Part, PartitionProduceResponse> shard : split.shards()) {
            for (int i = shard.parts().size() - 1; i >= 0; i--) {
                if (shard.answers().get(i) == answer) {
                    refuse(shard.parts().remove(i), shard.answers().remove(i), why.error());
                    answer.setErrorMessage(why.message());
                }
            }
        }
    }

    /**
     * Parses the records of all batches. A batch that no consumer could read is rejected, and not sent to its shard.
     */
    Future<Void> read(RecordCheck check) {
        double weight = 0;
        for (Shard<Append.Part, PartitionProduceResponse> shard : split.shards()) {
            for (Append.Part part : shard.parts()) {
                weight += trusted.contains(part.partition()) ? 0 : RecordCheck.weight(part.records());
            }
        }
        if (weight <= 1 && read(check, RecordCheck.LIGHT_BYTES)) {
            return Future.succeededFuture();
        }
        return Vertx.currentContext()
                .executeBlocking(() -> read(check, RecordCheck.MAX_DECOMPRESSED_BYTES), false)
                .mapEmpty();
    }

    /** Returns false if a batch decompresses to more than {@code maxBytes}, and must be read again on a worker. */
    private boolean read(RecordCheck check, long maxBytes) {
        for (Shard<Append.Part, PartitionProduceResponse> shard : split.shards()) {
            for (int i = shard.parts().size() - 1; i >= 0; i--) {
                Append.Part part = shard.parts().get(i);
                RecordReader.Outcome outcome = trusted.contains(part.partition()) || part.facts() != null
                        ? null
                        : check.read(
                                part.records(),
                                maxBytes,
                                named.get(shard.answers().get(i)));
                switch (outcome) {
                    case null -> {}
                    case RecordReader.Outcome.Readable readable -> shard.parts().set(i, part.read(readable.facts()));
                    case RecordReader.Outcome.Unreadable unreadable ->
                        refuseUnread(shard, i, unreadable.error(), unreadable.reason());
                    case RecordReader.Outcome.TooLong tooLong -> {
                        if (maxBytes < RecordCheck.MAX_DECOMPRESSED_BYTES) {
                            return false;
                        }
                        refuseUnread(
                                shard,
                                i,
                                Errors.INVALID_RECORD,
                                "the batch decompresses to more than " + maxBytes + " bytes");
                    }
                }
            }
        }
        return true;
    }

    private void refuseUnread(
            Shard<Append.Part, PartitionProduceResponse> shard, int index, Errors error, String reason) {
        PartitionProduceResponse answer = shard.answers().remove(index);
        refuse(shard.parts().remove(index), answer, error);
        answer.setErrorMessage(reason);
    }

    /**
     * Adds the partitions to the batches' transaction, which has an epoch of its own. If the coordinator rejects a partition, its
     * batches are rejected and not sent.
     */
    Future<?> join(JoinedPartitions joined, Coordinator coordinator) {
        BeginVerification.Part producer = null;
        Set<PartitionKey> missing = new HashSet<>();
        for (Shard<Append.Part, PartitionProduceResponse> shard : split.shards()) {
            for (int i = shard.parts().size() - 1; i >= 0; i--) {
                Append.Part part = shard.parts().get(i);
                BeginVerification.Part from = FirstBatch.producer(part.partition(), part.records());
                if (from.producerId() < 0) {
                    continue;
                }
                producer = producer == null ? from : producer;
                if (from.producerId() != producer.producerId() || from.producerEpoch() != producer.producerEpoch()) {
                    refuse(shard.parts().remove(i), shard.answers().remove(i), Errors.INVALID_PRODUCER_ID_MAPPING);
                    continue;
                }
                shard.parts().set(i, part.with(TransactionTerms.joinedWithOwnEpoch()));
                if (!joined.contains(from.producerId(), from.producerEpoch(), part.partition())) {
                    missing.add(part.partition());
                }
            }
        }
        return producer == null || missing.isEmpty()
                ? Future.succeededFuture()
                : join(producer, missing, joined, coordinator);
    }

    private Future<?> join(
            BeginVerification.Part producer,
            Set<PartitionKey> missing,
            JoinedPartitions joined,
            Coordinator coordinator) {
        Set<TopicPartition> names = new HashSet<>();
        missing.forEach(partition -> names.add(partition.topicPartition()));
        return coordinator
                .confirm(producer.producerId(), producer.producerEpoch(), names)
                .map(error -> {
                    if (error == Errors.NONE) {
                        joined.add(producer.producerId(), producer.producerEpoch(), missing);
                    } else {
                        split.shards().forEach(shard -> refuse(shard, missing, error));
                    }
                    return error;
                });
    }

    private void refuse(
            Shard<Append.Part, PartitionProduceResponse> shard, Set<PartitionKey> partitions, Errors error) {
        for (int i = shard.parts().size() - 1; i >= 0; i--) {
            if (partitions.contains(shard.parts().get(i).partition())) {
                refuse(shard.parts().remove(i), shard.answers().remove(i), error);
            }
        }
    }

    /**
     * Verifies the first batch of a transaction in each partition (KIP-890), where transactions share the producer's epoch.
     * Batches without an ongoing transaction are rejected and not sent. A known transaction costs one round trip to the shard.
     */
    Future<?> verify(Bus bus, Coordinator coordinator) {
        return split.askEach(shard -> {
            List<BeginVerification.Part> producers = shard.parts().stream()
                    .map(part -> FirstBatch.producer(part.partition(), part.records()))
                    .toList();
            return bus.ask(shard.number(), new BeginVerification(producers))
                    .compose(reply -> verify(shard, producers, reply.starts(), coordinator))
                    .otherwise(lost -> {
                        fill(shard, BusException.errorOf(lost));
                        shard.parts().clear();
                        return false;
                    });
        });
    }

    private Future<Boolean> verify(
            Shard<Append.Part, PartitionProduceResponse> shard,
            List<BeginVerification.Part> producers,
            List<BeginVerification.Start> starts,
            Coordinator coordinator) {
        Set<TopicPartition> first = new HashSet<>();
        BeginVerification.Part producer = producers.get(0);
        for (int i = 0; i < starts.size(); i++) {
            if (starts.get(i).guard() != 0) {
                producer = producers.get(i); // all batches of a request come from one producer
                first.add(producer.partition().topicPartition());
            }
        }
        Future<Errors> confirmed = first.isEmpty()
                ? Future.succeededFuture(Errors.NONE)
                : coordinator.confirm(producer.producerId(), producer.producerEpoch(), first);
        return confirmed.map(error -> take(shard, starts, error));
    }

    /**
     * @param unconfirmed the coordinator's error for the parts with a guard, or NONE
     */
    private boolean take(
            Shard<Append.Part, PartitionProduceResponse> shard,
            List<BeginVerification.Start> starts,
            Errors unconfirmed) {
        boolean all = true;
        for (int i = starts.size() - 1; i >= 0; i--) {
            BeginVerification.Start start = starts.get(i);
            Errors refusal = start.guard() == 0 ? start.refusal() : unconfirmed;
            if (refusal != Errors.NONE) {
                refuse(shard.parts().remove(i), shard.answers().remove(i), errorFor(refusal));
                all = false;
            } else if (start.guard() != 0) {
                TransactionTerms terms = TransactionTerms.verified(start.guard());
                shard.parts().set(i, shard.parts().get(i).with(terms));
            }
        }
        return all;
    }

    /** Sends the batches to their shards. Completes when all results are in the response. */
    Future<?> send(Bus bus, short acks, long deadlineMs, long connectionId) {
        split.shards().forEach(shard -> shard.parts().replaceAll(this::withEarlierError));
        return split.askEach(shard -> shard.parts().isEmpty()
                ? Future.succeededFuture()
                : bus.ask(
                                shard.number(),
                                new Append(Append.Origin.CLIENT, acks, deadlineMs, shard.parts(), connectionId))
                        .map(reply -> {
                            shard.fill(reply.results(), this::fill);
                            return true;
                        })
                        .otherwise(lost -> fill(shard, BusException.errorOf(lost))));
    }

    /**
     * Runs just before sending, because an earlier request of the connection may have been rejected while this one was
     * checked.
     */
    private Append.Part withEarlierError(Append.Part part) {
        Errors earlier = refused.onSend(byTopicId, part.partition(), part.records());
        return earlier == Errors.NONE ? part : part.after(earlier);
    }

    private void fill(PartitionProduceResponse answer, Append.Result result) {
        note(result.error());
        boolean isForgotten = result.error() == Errors.NONE && result.baseOffset() < 0;
        // Clients treat this code as a success without an offset.
        answer.setErrorCode((isForgotten ? Errors.DUPLICATE_SEQUENCE_NUMBER : errorFor(result.error())).code())
                .setBaseOffset(result.baseOffset())
                .setLogAppendTimeMs(result.logAppendTimeMs())
                .setLogStartOffset(result.logStartOffset())
                .setErrorMessage(result.message());
        for (Append.RecordError record : result.recordErrors()) {
            answer.recordErrors()
                    .add(new BatchIndexAndErrorMessage()
                            .setBatchIndex(record.index())
                            .setBatchIndexErrorMessage(record.message()));
        }
    }

    /** Maps the error for a topic that was deleted meanwhile, if the request identifies topics by name. */
    private Errors errorFor(Errors error) {
        return error == Errors.UNKNOWN_TOPIC_ID && !byTopicId ? Errors.UNKNOWN_TOPIC_OR_PARTITION : error;
    }

    private boolean fill(Shard<Append.Part, PartitionProduceResponse> shard, Errors error) {
        for (int i = 0; i < shard.parts().size(); i++) {
            refuse(shard.parts().get(i), shard.answers().get(i), error);
        }
        return false;
    }

    private void refuse(Append.Part part, PartitionProduceResponse answer, Errors error) {
        PartitionKey partition = part.partition();
        refused.add(byTopicId ? partition.topicId() : partition.topic(), partition.partition(), part.records(), error);
        refuse(answer, error);
    }
}
