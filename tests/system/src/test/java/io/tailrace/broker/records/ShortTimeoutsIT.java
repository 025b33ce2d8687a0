// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The timeout of a request covers the wait for other nodes, so a single node succeeds with a timeout of 0. */
final class ShortTimeoutsIT {

    private static final int RECORDS = 20;

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static RawClient client;

    @BeforeAll
    static void start() throws IOException {
        broker = BrokerFixture.start(dir);
        client = new RawClient(broker.port());
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theWorkOfTheNodeDoesNotCount(int timeoutMs) throws IOException {
        String topic = "hasty-" + timeoutMs;
        CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(timeoutMs);
        create.topics()
                .add(new CreatableTopic().setName(topic).setNumPartitions(1).setReplicationFactor((short) 1));
        assertThat(call(7, create, new CreateTopicsResponseData())
                        .topics()
                        .find(topic)
                        .errorCode())
                .isZero();

        for (int i = 0; i < RECORDS; i++) {
            assertThat(produce(topic, i % 2 == 0 ? 1 : -1, timeoutMs)).isZero();
        }

        DeleteRecordsRequestData trim = new DeleteRecordsRequestData()
                .setTimeoutMs(timeoutMs)
                .setTopics(List.of(new DeleteRecordsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new DeleteRecordsPartition().setOffset(10)))));
        DeleteRecordsPartitionResult trimmed = call(2, trim, new DeleteRecordsResponseData())
                .topics()
                .find(topic)
                .partitions()
                .find(0);
        assertThat(trimmed.errorCode()).isZero();
        assertThat(trimmed.lowWatermark()).isEqualTo(10);

        ListOffsetsRequestData latest = new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTimeoutMs(timeoutMs)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1)))));
        assertThat(call(10, latest, new ListOffsetsResponseData())
                        .topics()
                        .getFirst()
                        .partitions()
                        .getFirst()
                        .offset())
                .isEqualTo(RECORDS);

        DeleteTopicsRequestData delete =
                new DeleteTopicsRequestData().setTimeoutMs(timeoutMs).setTopicNames(List.of(topic));
        assertThat(call(5, delete, new DeleteTopicsResponseData())
                        .responses()
                        .find(topic)
                        .errorCode())
                .isZero();
    }

    private static short produce(String topic, int acks, int timeoutMs) throws IOException {
        MemoryRecords records =
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[1]));
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) acks).setTimeoutMs(timeoutMs);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        return call(9, request, new ProduceResponseData())
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .getFirst()
                .errorCode();
    }

    private static <T extends ApiMessage> T call(int version, ApiMessage request, T response) throws IOException {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        client.send(api, version, 1, request);
        return client.receive(api, version, 1, response);
    }
}
