// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.processing.Script.Input;
import io.tailrace.broker.simulation.processing.Script.Theme;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Two brokers without storage or replication, so that a seed costs little more than the client's own work. */
final class ModelBroker {

    static final String INPUT = "orders";
    static final int NODES = 2;

    final Scheduler scheduler;
    final SplittableRandom random;

    /** The hosts whose packets are dropped. */
    final Set<Integer> isolated = new HashSet<>();

    private final Script script;
    private final Contract contract;
    private final ModelGroup group;
    private final ModelWrites writes;
    private final ModelShares shares;
    private final Map<Integer, Map<Integer, Integer>> fetchOffsets = new HashMap<>();

    ModelBroker(Scheduler scheduler, Script script, Contract contract) {
        this.scheduler = scheduler;
        this.script = script;
        this.contract = contract;
        random = scheduler.newRandom();
        group = new ModelGroup(scheduler, contract, script.partitions, script.maxMetadataChars);
        writes = new ModelWrites(scheduler, script, contract, group);
        shares = new ModelShares(script, contract);
    }

    static Uuid id(String topic) {
        return new Uuid(1, topic.hashCode());
    }

    /** Returns the response, or null for a fetch that finds no records. */
    ApiMessage handle(ModelSocket socket, ApiMessage message) {
        return switch (ApiKeys.forId(message.apiKey())) {
            case API_VERSIONS -> versions();
            case METADATA -> metadata((MetadataRequestData) message);
            case FIND_COORDINATOR ->
                new FindCoordinatorResponseData()
                        .setCoordinators(List.of(new FindCoordinatorResponseData.Coordinator()
                                .setHost("model")
                                .setPort(1)));
            case FETCH -> fetch(socket.host(), (FetchRequestData) message);
            case CONSUMER_GROUP_HEARTBEAT ->
                group.heartbeat(socket.host(), (ConsumerGroupHeartbeatRequestData) message);
            case OFFSET_COMMIT -> group.commit((OffsetCommitRequestData) message);
            case OFFSET_FETCH -> group.fetch((OffsetFetchRequestData) message, writes::isUnstable);
            case DESCRIBE_CONFIGS -> shares.configs();
            case SHARE_GROUP_HEARTBEAT -> shares.heartbeat();
            case SHARE_FETCH -> shares.fetch(socket, ((ShareFetchRequestData) message).maxRecords(), scheduler.nowMs());
            case SHARE_ACKNOWLEDGE -> shares.acknowledge(socket, (ShareAcknowledgeRequestData) message);
            case INIT_PRODUCER_ID, PRODUCE, ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, TXN_OFFSET_COMMIT, END_TXN ->
                writes.handle(socket.host(), message);
            default -> throw new IllegalArgumentException("the model lacks " + message);
        };
    }

    private static ApiMessage versions() {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        for (ApiKeys api : ApiKeys.values()) {
            response.apiKeys()
                    .add(new ApiVersionsResponseData.ApiVersion()
                            .setApiKey(api.id)
                            .setMaxVersion(api.latestVersion()));
        }
        return response;
    }

    private ApiMessage metadata(MetadataRequestData request) {
        MetadataResponseData response = new MetadataResponseData();
        for (int node = 0; node < NODES; node++) {
            response.brokers()
                    .add(new MetadataResponseData.MetadataResponseBroker()
                            .setNodeId(node)
                            .setHost("model")
                            .setPort(node + 1));
        }
        for (var topic : request.topics()) {
            String name = topic.name() == null ? INPUT : topic.name();
            response.topics()
                    .add(new MetadataResponseData.MetadataResponseTopic()
                            .setName(name)
                            .setTopicId(id(name))
                            .setPartitions(IntStream.range(0, name.equals(INPUT) ? script.partitions : 1)
                                    .mapToObj(index -> new MetadataResponseData.MetadataResponsePartition()
                                            .setPartitionIndex(index)
                                            .setLeaderId(index % NODES))
                                    .toList()));
        }
        return response;
    }

    private ApiMessage fetch(int host, FetchRequestData request) {
        var topic = new FetchResponseData.FetchableTopicResponse().setTopicId(id(INPUT));
        Map<Integer, Integer> positions = fetchOffsets.computeIfAbsent(host, first -> new HashMap<>());
        int room = request.maxBytes();
        for (var asked : request.topics().get(0).partitions()) {
            positions.put(asked.partition(), (int) asked.fetchOffset());
            List<Input> log = script.logs.get(asked.partition());
            int end = (int) asked.fetchOffset();
            int stop = Math.max(0, room - asked.partitionMaxBytes());
            while (end < log.size() && room > stop && log.get(end).arrivalMs() <= scheduler.nowMs()) {
                room -= log.get(end++).sizeBytes();
            }
            if (end > asked.fetchOffset()) {
                topic.partitions()
                        .add(new FetchResponseData.PartitionData()
                                .setPartitionIndex(asked.partition())
                                .setRecords(batch(log.subList((int) asked.fetchOffset(), end))));
            }
        }
        if (script.theme == Theme.LARGE_RECORDS) {
            positions.keySet().removeIf(partition -> !group.isAssigned(host, partition));
            contract.buffered(positions);
        }
        return topic.partitions().isEmpty() ? null : new FetchResponseData().setResponses(List.of(topic));
    }

    static MemoryRecords batch(List<Input> inputs) {
        ByteBuffer bytes = ByteBuffer.allocate(
                100 + inputs.stream().mapToInt(input -> input.sizeBytes() + 24).sum());
        var batch = MemoryRecords.builder(
                bytes,
                Compression.NONE,
                TimestampType.CREATE_TIME,
                inputs.get(0).offset());
        inputs.forEach(input -> batch.appendWithOffset(
                input.offset(),
                input.arrivalMs(),
                input.key().getBytes(StandardCharsets.UTF_8),
                ByteBuffer.allocate(input.sizeBytes()).putInt(input.id()).array()));
        return batch.build();
    }

    boolean isAllCommitted() {
        return group.committedRecords() + shares.settledRecords() == script.inputs.size();
    }
}
