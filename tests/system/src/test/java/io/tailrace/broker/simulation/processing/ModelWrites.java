// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.processing.Script.Input;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Takes dead letters and the results of transactions, and reports them to the contract when they become readable. */
final class ModelWrites {

    private static final class Writing {
        final List<Input> results = new ArrayList<>();
        final Map<Integer, Long> offsets = new HashMap<>();
        short epoch = -1;
        long seenMs;
        int timeoutMs;
    }

    private final Scheduler scheduler;
    private final Script script;
    private final Contract contract;
    private final ModelGroup group;
    private final Map<Integer, Writing> producers = new HashMap<>();
    private final Set<List<Object>> batches = new HashSet<>();

    ModelWrites(Scheduler scheduler, Script script, Contract contract, ModelGroup group) {
        this.scheduler = scheduler;
        this.script = script;
        this.contract = contract;
        this.group = group;
    }

    ApiMessage handle(int host, ApiMessage message) {
        Writing producer = producers.computeIfAbsent(host, first -> new Writing());
        producer.seenMs = scheduler.nowMs();
        return switch (message) {
            case InitProducerIdRequestData request -> {
                end(host, producer, false);
                producer.timeoutMs = request.transactionTimeoutMs();
                yield new InitProducerIdResponseData().setProducerId(host).setProducerEpoch(++producer.epoch);
            }
            case ProduceRequestData request -> produce(host, producer, request);
            case TxnOffsetCommitRequestData request -> addOffsets(producer, request);
            case EndTxnRequestData request -> {
                end(host, producer, request.committed());
                yield new EndTxnResponseData();
            }
            default -> ApiMessageType.fromApiKey(message.apiKey()).newResponse();
        };
    }

    private ApiMessage produce(int host, Writing producer, ProduceRequestData request) {
        ProduceResponseData response = new ProduceResponseData();
        for (var topic : request.topicData()) {
            var result = new ProduceResponseData.PartitionProduceResponse();
            for (var batch : ((MemoryRecords) topic.partitionData().get(0).records()).batches()) {
                if (batch.isTransactional() && batch.producerEpoch() != producer.epoch) {
                    result.setErrorCode(Errors.INVALID_PRODUCER_EPOCH.code());
                } else if (batches.add(List.of(host, topic.name(), batch.producerEpoch(), batch.baseSequence()))) {
                    batch.forEach(record -> producer.results.add(script.input(record.value())));
                }
            }
            response.responses()
                    .add(new ProduceResponseData.TopicProduceResponse()
                            .setName(topic.name())
                            .setPartitionResponses(List.of(result)));
        }
        if (request.transactionalId() == null) {
            end(host, producer, true);
        }
        return response;
    }

    private ApiMessage addOffsets(Writing producer, TxnOffsetCommitRequestData request) {
        Errors error = request.producerEpoch() == producer.epoch
                ? group.check(request.memberId(), request.generationIdOrMemberEpoch())
                : Errors.INVALID_PRODUCER_EPOCH;
        if (error == Errors.NONE) {
            request.topics()
                    .get(0)
                    .partitions()
                    .forEach(at -> producer.offsets.put(at.partitionIndex(), at.committedOffset()));
        }
        return new TxnOffsetCommitResponseData()
                .setTopics(List.of(new TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic()
                        .setPartitions(List.of(new TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition()
                                .setErrorCode(error.code())))));
    }

    private void end(int host, Writing producer, boolean isCommitted) {
        if (isCommitted) {
            producer.results.forEach(input -> contract.finished(host, input));
            producer.offsets.forEach((partition, offset) -> group.store(partition, offset, ""));
        }
        producer.results.clear();
        producer.offsets.clear();
    }

    boolean isUnstable(int partition) {
        return producers.values().stream()
                .anyMatch(producer -> producer.offsets.containsKey(partition)
                        && scheduler.nowMs() - producer.seenMs < producer.timeoutMs);
    }
}
