// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.protocol.record.BatchLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A refused write always gets a response, with an error code that the client's version knows, and a fatal one only as a last resort. */
@Timeout(120)
class RefusalsIT {

    @TempDir
    static Path dir;

    private static BrokerFixture broker;

    private RawClient client;

    @BeforeAll
    static void start() {
        broker = BrokerFixture.start(dir);
        TopicPartition partition = broker.topic("refusals", 1, "retention.ms", "-1");
        try (KafkaConsumer<byte[], byte[]> first = broker.consumer(partition, "group.id", "g")) {
            first.committed(Set.of(partition)); // the topic of all groups is there now
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void connect() throws Exception {
        client = new RawClient(broker.port());
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    void hangsUpOnAProducerWithoutAcknowledgementsWhosePartitionIsRefused() throws Exception {
        client.send(ApiKeys.PRODUCE, 9, 1, produce("refusals", (short) 0, records("a")));
        client.send(ApiKeys.API_VERSIONS, 0, 2, new ApiVersionsRequestData());
        client.receive(ApiKeys.API_VERSIONS, 0, 2, new ApiVersionsResponseData());

        client.send(ApiKeys.PRODUCE, 9, 3, produce("not-there", (short) 0, records("a")));
        assertThat(client.isHungUpOn()).isTrue();
    }

    @Test
    void reportsAnOldSequenceThatIsNoneOfTheLastFiveAsADuplicate() throws Exception {
        broker.topic("old-sequences", 1);
        long producerId = producerId();
        for (int sequence = 0; sequence < 8; sequence++) {
            assertThat(error(produced("old-sequences", idempotent(producerId, sequence, "first " + sequence))))
                    .isEqualTo(Errors.NONE);
        }

        assertThat(error(produced("old-sequences", idempotent(producerId, 0, "first 0"))))
                .isEqualTo(Errors.DUPLICATE_SEQUENCE_NUMBER);
        assertThat(produced("old-sequences", idempotent(producerId, 3, "first 3"))
                        .baseOffset())
                .isEqualTo(3);
    }

    /** librdkafka goes on counting, and gives up for good if it is refused. */
    @Test
    void takesTheNextSequenceInATopicThatWasCreatedAnew() throws Exception {
        broker.topic("anew", 1);
        long producerId = producerId();
        assertThat(error(produced("anew", idempotent(producerId, 0, "old")))).isEqualTo(Errors.NONE);
        try (Admin admin = broker.admin()) {
            admin.deleteTopics(List.of("anew")).all().get();
        }
        broker.topic("anew", 1);
        assertThat(error(produced("anew", idempotent(producerId, 1, "new")))).isEqualTo(Errors.NONE);
    }

    /** The checksum is right each time: a consumer would stop at such a batch for good. */
    @Test
    void refusesBatchesThatNoConsumerCouldRead() throws Exception {
        String value = "v".repeat(10_000);
        for (int codec = 0; codec <= 4; codec++) {
            MemoryRecords good = MemoryRecords.withRecords(
                    Compression.of(CompressionType.forId(codec)).build(), record(value), record(value));
            assertThat(error(produced("refusals", changed(good, BatchLayout.RECORD_COUNT + 3, 3))))
                    .as("%d: a third record that is not there", codec)
                    .isEqualTo(Errors.INVALID_RECORD);
            assertThat(error(produced("refusals", changed(good, BatchLayout.RECORD_COUNT + 3, 1))))
                    .as("%d: a record too many", codec)
                    .isEqualTo(Errors.INVALID_RECORD);
            if (codec > 0) {
                assertThat(error(produced("refusals", changed(records(value), BatchLayout.ATTRIBUTES + 1, codec))))
                        .as("%d: not compressed", codec)
                        .isEqualTo(Errors.INVALID_RECORD);
            }
            assertThat(error(produced("refusals", good))).isEqualTo(Errors.NONE);
        }
        assertThat(error(produced("refusals", changed(records(value), BatchLayout.HEADER_BYTES, 7))))
                .as("the length of a record")
                .isEqualTo(Errors.INVALID_RECORD);
    }

    /** The same batch with another byte, sealed again; the offset delta goes with the count. */
    private static MemoryRecords changed(MemoryRecords records, int at, int value) {
        ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes())
                .put(records.buffer().duplicate())
                .flip();
        bytes.put(at, (byte) value);
        bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, bytes.getInt(BatchLayout.RECORD_COUNT) - 1);
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(BatchLayout.ATTRIBUTES, bytes.limit() - BatchLayout.ATTRIBUTES));
        bytes.putInt(BatchLayout.CRC, (int) crc.getValue());
        return MemoryRecords.readableRecords(bytes);
    }

    /** A sparse bitmap, for example; 2 MB are 200 bytes then. */
    @Test
    void acceptsHighlyCompressibleBatches() throws Exception {
        SimpleRecord sparse = new SimpleRecord(
                1_000, "k".getBytes(UTF_8), "A".repeat(2_000_000).getBytes(UTF_8));
        for (String[] setting : List.of(
                new String[] {"cleanup.policy", "compact"},
                new String[] {"compression.type", "gzip"},
                new String[] {"compression.type", "zstd"})) {
            String topic = "sparse-" + setting[1];
            TopicPartition partition = broker.topic(topic, 1, setting);
            assertThat(error(produced(
                            topic, MemoryRecords.withRecords(Compression.zstd().build(), sparse))))
                    .isEqualTo(Errors.NONE);
            try (KafkaConsumer<byte[], byte[]> consumer = broker.consumer(partition)) {
                assertThat(BrokerFixture.poll(consumer, 1).get(0).value()).hasSize(2_000_000);
            }
        }
    }

    @Test
    void reportsThatATransactionLacksItsOffsetsSoThatItCanBeAborted() throws Exception {
        TxnOffsetCommitRequestData request = offset("knows-of-nothing", init("knows-of-nothing"));

        assertThat(committed(4, request)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
        assertThat(committed(3, request)).as("does not know that code").isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(committed(5, request))
                .as("takes offsets into the transaction by itself")
                .isEqualTo(Errors.NONE);
    }

    private static TxnOffsetCommitRequestData offset(String transactionalId, InitProducerIdResponseData producer) {
        return new TxnOffsetCommitRequestData()
                .setTransactionalId(transactionalId)
                .setGroupId("g")
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName("refusals")
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition()
                                .setPartitionIndex(0)
                                .setCommittedOffset(1)))));
    }

    /** Versions that clients with transactions of the second kind speak; the connection stays, for it is the one request that is late. */
    @Test
    void refusesALateProducerOfNewerVersionsWithoutHangingUp() throws Exception {
        InitProducerIdResponseData old = init("late");
        InitProducerIdResponseData current = init("late");
        assertThat(current.producerEpoch()).isGreaterThan(old.producerEpoch());
        assertThat(committed(5, offset("late", old))).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);

        TopicPartition partition = broker.topic("late", 1);
        assertThat(ended(partition, current)).isEqualTo(Errors.NONE);
        assertThat(ended(partition, old)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    }

    /** The state of transactions must not depend on one disk. */
    @Test
    void transactionsAreKeptByTwoReplicasInSync() throws Exception {
        init("kept");
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "__transaction_state");
        try (Admin admin = broker.admin()) {
            Config config = admin.describeConfigs(List.of(topic)).all().get().get(topic);
            assertThat(config.get("min.insync.replicas").value()).isEqualTo("2");
            assertThat(config.get("unclean.leader.election.enable").source())
                    .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
        }
    }

    private Errors ended(TopicPartition partition, InitProducerIdResponseData producer) throws Exception {
        WritableTxnMarker marker = new WritableTxnMarker()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setTransactionVersion((byte) 2)
                .setTopics(List.of(new WritableTxnMarkerTopic()
                        .setName(partition.topic())
                        .setPartitionIndexes(List.of(partition.partition()))));
        client.send(ApiKeys.WRITE_TXN_MARKERS, 2, 8, new WriteTxnMarkersRequestData().setMarkers(List.of(marker)));
        return Errors.forCode(client.receive(ApiKeys.WRITE_TXN_MARKERS, 2, 8, new WriteTxnMarkersResponseData())
                .markers()
                .get(0)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    @Test
    void takesOffsetsOfTheEmptyGroup() throws Exception {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId("")
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName("refusals")
                        .setPartitions(List.of(new OffsetCommitRequestPartition()
                                .setPartitionIndex(0)
                                .setCommittedOffset(1)))));
        client.send(ApiKeys.OFFSET_COMMIT, 8, 5, request);
        OffsetCommitResponseData answer = client.receive(ApiKeys.OFFSET_COMMIT, 8, 5, new OffsetCommitResponseData());
        assertThat(answer.topics().get(0).partitions().get(0).errorCode()).isZero();
    }

    @Test
    void aCommitOfNothingMakesNoGroup() throws Exception {
        client.send(ApiKeys.OFFSET_COMMIT, 8, 6, new OffsetCommitRequestData().setGroupId("of-nothing"));
        client.receive(ApiKeys.OFFSET_COMMIT, 8, 6, new OffsetCommitResponseData());
        try (Admin admin = broker.admin()) {
            assertThat(admin.listGroups().all().get())
                    .extracting(GroupListing::groupId)
                    .doesNotContain("of-nothing");
        }
    }

    /** Reading, working and writing in one transaction, with the consumer protocol, while partitions move. */
    @Test
    void aProducerGoesOnAfterItsConsumerHasLostAPartition() throws Exception {
        broker.topic("lost-in", 2);
        broker.topic("lost-out", 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("transactional.id", "lost");
                KafkaConsumer<byte[], byte[]> one = member();
                KafkaConsumer<byte[], byte[]> two = member()) {
            pollUntil(one, one, 2);
            ConsumerGroupMetadata before = one.groupMetadata();
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("lost-out", "v".getBytes(UTF_8))).get();
            while (one.assignment().size() != 1 || two.assignment().size() != 1) {
                one.poll(Duration.ofMillis(50));
                two.poll(Duration.ofMillis(50));
            }
            TopicPartition lost = two.assignment().iterator().next();
            assertThat(committedIn("lost-raw", lost, before))
                    .as("clients before 4.4 know no STALE_MEMBER_EPOCH here, and give up")
                    .isEqualTo(Errors.ILLEGAL_GENERATION);

            assertThatThrownBy(() -> producer.sendOffsetsToTransaction(Map.of(lost, new OffsetAndMetadata(1)), before))
                    .isInstanceOf(CommitFailedException.class);
            producer.abortTransaction();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(one.assignment().iterator().next(), new OffsetAndMetadata(1)), one.groupMetadata());
            producer.commitTransaction();
        }
    }

    /** The error for a transaction that commits an offset for a member of a group. */
    private Errors committedIn(String transactionalId, TopicPartition partition, ConsumerGroupMetadata member)
            throws Exception {
        InitProducerIdResponseData begun = init(transactionalId);
        client.send(
                ApiKeys.ADD_OFFSETS_TO_TXN,
                3,
                7,
                new AddOffsetsToTxnRequestData()
                        .setTransactionalId(transactionalId)
                        .setGroupId(member.groupId())
                        .setProducerId(begun.producerId())
                        .setProducerEpoch(begun.producerEpoch()));
        assertThat(client.receive(ApiKeys.ADD_OFFSETS_TO_TXN, 3, 7, new AddOffsetsToTxnResponseData())
                        .errorCode())
                .isZero();
        return committed(
                4,
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(transactionalId)
                        .setGroupId(member.groupId())
                        .setMemberId(member.memberId())
                        .setGenerationIdOrMemberEpoch(member.generationId())
                        .setProducerId(begun.producerId())
                        .setProducerEpoch(begun.producerEpoch())
                        .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                                .setName(partition.topic())
                                .setPartitions(List.of(new TxnOffsetCommitRequestPartition()
                                        .setPartitionIndex(partition.partition())
                                        .setCommittedOffset(1))))));
    }

    private static KafkaConsumer<byte[], byte[]> member() {
        KafkaConsumer<byte[], byte[]> consumer = broker.consumer(
                new TopicPartition("lost-in", 0),
                "group.id",
                "lost",
                "group.protocol",
                "consumer",
                "enable.auto.commit",
                "false");
        consumer.unsubscribe();
        consumer.subscribe(List.of("lost-in"));
        return consumer;
    }

    private static void pollUntil(KafkaConsumer<?, ?> polled, KafkaConsumer<?, ?> judged, int partitions) {
        while (judged.assignment().size() != partitions) {
            polled.poll(Duration.ofMillis(50));
        }
    }

    private long producerId() throws Exception {
        return init(null).producerId();
    }

    /** Of a transactional producer as soon as its coordinator is there. */
    private InitProducerIdResponseData init(@Nullable String transactionalId) throws Exception {
        if (transactionalId != null) {
            try (KafkaProducer<byte[], byte[]> first = broker.producer("transactional.id", transactionalId)) {
                first.initTransactions();
            }
        }
        client.send(
                ApiKeys.INIT_PRODUCER_ID,
                4,
                9,
                new InitProducerIdRequestData()
                        .setTransactionalId(transactionalId)
                        .setTransactionTimeoutMs(60_000));
        InitProducerIdResponseData answer =
                client.receive(ApiKeys.INIT_PRODUCER_ID, 4, 9, new InitProducerIdResponseData());
        assertThat(answer.errorCode()).isZero();
        return answer;
    }

    private Errors committed(int version, TxnOffsetCommitRequestData request) throws Exception {
        client.send(ApiKeys.TXN_OFFSET_COMMIT, version, 4, request);
        return Errors.forCode(client.receive(ApiKeys.TXN_OFFSET_COMMIT, version, 4, new TxnOffsetCommitResponseData())
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    private PartitionProduceResponse produced(String topic, MemoryRecords records) throws Exception {
        client.send(ApiKeys.PRODUCE, 9, 3, produce(topic, (short) -1, records));
        return client.receive(ApiKeys.PRODUCE, 9, 3, new ProduceResponseData()).responses().stream()
                .findFirst()
                .orElseThrow()
                .partitionResponses()
                .get(0);
    }

    private static ProduceRequestData produce(String topic, short acks, MemoryRecords records) {
        TopicProduceDataCollection data = new TopicProduceDataCollection();
        data.add(new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(new PartitionProduceData().setIndex(0).setRecords(records))));
        return new ProduceRequestData().setAcks(acks).setTimeoutMs(10_000).setTopicData(data);
    }

    private static Errors error(PartitionProduceResponse answer) {
        return Errors.forCode(answer.errorCode());
    }

    private static MemoryRecords records(String value) {
        return MemoryRecords.withRecords(Compression.NONE, record(value));
    }

    private static MemoryRecords idempotent(long producerId, int sequence, String value) {
        return MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, sequence, record(value));
    }

    private static SimpleRecord record(String value) {
        return new SimpleRecord(1_000, null, value.getBytes(UTF_8));
    }
}
