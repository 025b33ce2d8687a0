// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.command.TypedLine;
import io.tailrace.broker.net.RawClient;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The cases about the switch and the way back. They share the source and the node with those about copying. */
abstract class SwitchCases extends MirrorCases {
    @Test
    void aRunningMemberCommitsHereAndRepeatsNothing() throws Exception {
        TopicPartition partition = source.topic("running", 1);
        source.write(partition, "v", 3);
        mirror("running");
        try (KafkaConsumer<String, String> consumer =
                source.consumer("group.id", "running", "auto.offset.reset", "earliest", "max.poll.records", "1")) {
            consumer.subscribe(List.of("running"));
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            assertThat(switchOver("running")).contains("can continue here, in the groups: running");
            try (KafkaProducer<String, String> producer = target.producer("transactional.id", "as-the-member")) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.sendOffsetsToTransaction(
                        Map.of(partition, new OffsetAndMetadata(2)), consumer.groupMetadata());
                producer.commitTransaction();
            }
        }
        eventually(() ->
                assertThat(target.committed("running").get(partition).offset()).isEqualTo(2));
    }

    @Test
    void aTransactionFromTheSourceIsFenced() throws Exception {
        source.write(source.topic("fenced", 1), "v", 1);
        Uuid atSource = source.admin
                .describeTopics(List.of("fenced"))
                .allTopicNames()
                .get()
                .get("fenced")
                .topicId();
        mirror("fenced");
        switchOver("fenced");

        assertThat(commitInTransaction(atSource)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(commitInTransaction(Uuid.randomUuid())).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
    }

    private Errors commitInTransaction(Uuid topicId) throws IOException {
        var topic = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                .setTopicId(topicId)
                .setPartitions(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()));
        var request = new TxnOffsetCommitRequestData()
                .setTransactionalId("fenced")
                .setGroupId("fenced")
                .setTopics(List.of(topic));
        try (RawClient client = new RawClient(Utils.getPort(target.address))) {
            client.send(ApiKeys.TXN_OFFSET_COMMIT, 6, 1, request);
            var response = client.receive(ApiKeys.TXN_OFFSET_COMMIT, 6, 1, new TxnOffsetCommitResponseData());
            return Errors.forCode(
                    response.topics().getFirst().partitions().getFirst().errorCode());
        }
    }

    @Test
    void aShareGroupContinuesAtItsStartOffset() throws Exception {
        TopicPartition partition = source.topic("queue", 1);
        source.write(partition, "v", 10);
        eventually(() -> source.admin
                .alterShareGroupOffsets("workers", Map.of(partition, 4L))
                .all()
                .get());
        mirror("queue");
        source.admin
                .alterShareGroupOffsets("workers", Map.of(partition, 7L))
                .all()
                .get();
        assertThat(switchOver("queue")).contains("offsets of 1 group");
        Map<String, Object> config = Map.of("bootstrap.servers", target.address, "group.id", "workers");
        try (var worker = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            worker.subscribe(List.of("queue"));
            assertThat(worker.poll(TIMEOUT)).extracting(it -> it.value()).containsExactly("v7", "v8", "v9");
        }
    }

    @Test
    void theWayBackKeepsOffsetsAndContinuesWhereItEnded() throws Exception {
        TopicPartition partition = source.topic("back", 2);
        TopicPartition empty = new TopicPartition("back", 1);
        source.write(partition, "old", 10);
        mirror("back");
        switchOver("back");
        target.write(partition, "new", 5);
        target.write(empty, "new", 2);
        target.commit("back", partition, 12);
        assertThat(target.rejected("back", target.address, "back")).contains("the source is this cluster");
        assertThat(target.mirror("back", source.address, "back", "--dry-run"))
                .containsPattern("back +0 +10 +5 +0 +equal");
        assertThat(source.end(partition)).isEqualTo(10);
        assertThat(target.typed("back", source.address, "back", "--dry-run").complaints())
                .contains("Nothing was copied");
        assertThat(target.typed("back", source.address, "back").complaints())
                .contains("Copied the records and the groups' offsets to " + source.address);
        target.write(partition, "late", 1);
        assertThat(target.mirror("back", source.address, "back")).containsPattern("back +0 +10 +1 +0 +equal");
        assertThat(source.read(partition)).hasSize(16).isEqualTo(target.read(partition));
        assertThat(source.read(empty)).containsExactly("0=new0", "1=new1");
        assertThat(source.committed("back")).containsEntry(partition, new OffsetAndMetadata(12, "at 12"));
        assertThat(mirror("back")).doesNotContainPattern("not here, in switched topics.*back");
        source.write(partition, "forgotten", 1);
        eventually(() -> assertThat(mirror("back")).containsPattern("not here, in switched topics.*back"));
    }

    @Test
    void theWayBackMovesGroupsWithTheirRecords() throws Exception {
        TopicPartition partition = source.topic("shifted", 2);
        TopicPartition forgotten = new TopicPartition("shifted", 1);
        source.write(partition, "old", 1);
        mirror("shifted");
        switchOver("shifted");
        source.write(forgotten, "forgotten", 1);
        target.write(forgotten, "new", 2);
        try (KafkaProducer<String, String> producer = target.producer("transactional.id", "shifted")) {
            producer.initTransactions();
            producer.beginTransaction();
            MirrorClients.write(producer, partition, "aborted", 3);
            assertThat(target.rejected("back", source.address, "shifted")).contains("transactions are open");
            producer.abortTransaction();
        }
        target.write(partition, "new", 2);
        eventually(() -> assertThat(target.read(partition)).endsWith("6=new1"));
        target.commit("shifted", partition, 6);
        target.commit("shifted", forgotten, 2);
        target.admin
                .alterConsumerGroupOffsets(
                        "ahead", Map.of(partition, new OffsetAndMetadata(0, "tailrace:1:0:9:9:GQ==")))
                .all()
                .get();
        assertThat(target.mirror("back", source.address, "shifted")).containsPattern("shifted +1 +0 +2 +1 +shifted");
        assertThat(source.read(partition)).containsExactly("0=old0", "1=new0", "2=new1");
        assertThat(source.read(forgotten)).containsExactly("0=forgotten0", "1=new0", "2=new1");
        assertThat(source.committed("shifted")).containsEntry(partition, new OffsetAndMetadata(2, "at 6"));
        assertThat(source.committed("ahead"))
                .as("finished offsets would name other records")
                .containsEntry(partition, new OffsetAndMetadata(0, ""));
        assertThat(source.committed("shifted").get(forgotten).offset())
                .as("no record stays unread")
                .isZero();
    }

    @Test
    void producersWaitForTheSwitchAndGetIdsOfTheirOwn() throws Exception {
        TopicPartition partition = source.topic("early", 1);
        source.write(partition, "old", 1_000);
        mirror("early");
        target.awaitCopy("early");
        try (KafkaProducer<String, String> once = target.producer("retries", "0", "enable.idempotence", "false");
                KafkaProducer<String, String> patient = target.producer()) {
            assertThatThrownBy(() ->
                            once.send(new ProducerRecord<>("early", "lost")).get())
                    .cause()
                    .isInstanceOf(RetriableException.class)
                    .hasMessageContaining("tailrace mirror switch");
            var waiting = patient.send(new ProducerRecord<>("early", "waited"));
            assertThat(switchOver("early")).startsWith("Switched 1 topic (early)");
            assertThat(waiting.get().offset()).isEqualTo(1_000);
        }
        target.write(partition, "new", 1_000);
        assertThat(target.read(partition)).hasSize(2_001).endsWith("2000=new999");
        List<ByteBuffer> batches = MirrorClients.batches(dir.resolve("target"), partition, 0);
        RecordBatchView first = new RecordBatchView().at(batches.getFirst(), 0);
        RecordBatchView last = new RecordBatchView().at(batches.getLast(), 0);
        assertThat(last.partitionLeaderEpoch()).isGreaterThan(first.partitionLeaderEpoch());
        assertThat(last.producerId()).isGreaterThan(first.producerId() + 1_000_000_000);

        source.write(partition, "forgotten", 1);
        eventually(() -> assertThat(mirror("early")).containsPattern("not here, in switched topics: .*early"));
        assertThat(target.end(partition)).isEqualTo(2_001);
    }

    @Test
    @Tag("smoke")
    void aGroupContinuesAtItsRecordAndOneThatHasMovedKeepsItsOffset() throws Exception {
        TopicPartition partition = source.topic("grouped", 1);
        source.write(partition, "v", 100);
        source.commit("moved", partition, 10);
        eventually(() -> {
            mirror("grouped");
            assertThat(target.committed("moved")).isEqualTo(source.committed("moved"));
        });
        target.commit("moved", partition, 90);
        try (KafkaConsumer<String, String> consumer =
                source.consumer("group.id", "staying", "auto.offset.reset", "earliest", "max.poll.records", "1")) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 41);
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            consumer.commitSync();
        }
        assertThat(switchOver("grouped")).contains("offsets of 2 groups", "keep these offsets: moved");
        assertThat(target.committed("moved").get(partition).offset()).isEqualTo(90);
        assertThat(target.committed("staying")).isEqualTo(source.committed("staying"));
        try (KafkaConsumer<String, String> consumer =
                target.consumer("group.id", "staying", "auto.offset.reset", "none")) {
            consumer.subscribe(List.of("grouped"));
            assertThat(consumer.poll(TIMEOUT).iterator().next().value()).isEqualTo("v42");
        }
    }

    /** Returns true if the source supports share groups. */
    boolean hasShareGroups() {
        return true;
    }

    @Test
    void copiedOffsetsFollowTheSourceBackwardsAndIntoDeletion() throws Exception {
        TopicPartition partition = source.topic("rewound", 1);
        source.write(partition, "v", 100);
        List<String> groups = List.of("reset", "recreated", "removed", "removed-meanwhile", "has-moved");
        for (String group : groups) {
            source.commit(group, partition, 80);
        }
        List<String> shareGroups = hasShareGroups() ? List.of("removed-share") : List.of();
        for (String group : shareGroups) {
            eventually(() -> source.admin
                    .alterShareGroupOffsets(group, Map.of(partition, 80L))
                    .all()
                    .get());
        }
        eventually(() -> {
            mirror("rewound");
            for (String group : groups) {
                assertThat(target.committed(group)).isEqualTo(source.committed(group));
            }
            for (String group : shareGroups) {
                assertThat(target.shareOffsets(group)).containsEntry(partition, 80L);
            }
        });
        source.admin.deleteConsumerGroups(List.of("recreated", "removed")).all().get();
        source.admin.deleteShareGroups(shareGroups).all().get();
        eventually(() -> {
            mirror("rewound");
            assertThat(target.committed("recreated")).isEmpty();
        });
        source.commit("recreated", partition, 5);

        target.mirror("stop");
        node.restart();
        source.commit("reset", partition, 10);
        source.admin.deleteConsumerGroups(List.of("removed-meanwhile")).all().get();
        target.commit("has-moved", partition, 90);
        eventually(() -> mirror("rewound"));

        assertThat(switchOver("rewound")).contains("keep these offsets: has-moved.");
        assertThat(target.committed("reset").get(partition).offset()).isEqualTo(10);
        assertThat(target.committed("recreated").get(partition).offset()).isEqualTo(5);
        assertThat(target.committed("removed")).isEmpty();
        assertThat(target.committed("removed-meanwhile")).isEmpty();
        assertThat(target.shareOffsets("removed-share")).isEmpty();
        assertThat(target.committed("has-moved").get(partition).offset()).isEqualTo(90);
    }

    @Test
    void theSwitchAbortsOpenTransactionsAndItsDryRunDoesNot() throws Exception {
        TopicPartition partition = source.topic("open", 1);
        mirror("open");
        try (KafkaProducer<String, String> producer =
                source.producer("transactional.id", "left-open", "transaction.timeout.ms", "600000")) {
            producer.initTransactions();
            producer.beginTransaction();
            MirrorClients.write(producer, partition, "open", 3);
            source.write(partition, "plain", 1);
            target.awaitCopy("open");
            assertThat(target.mirror("switch", "--dry-run", "--quiet-ms", "1"))
                    .contains("would take over 1 topic", "would abort the open transactions of: left-open");
            assertThat(source.end(partition)).isEqualTo(4);
            assertThat(target.mirror("switch", "--quiet-ms", "1"))
                    .contains("Aborted the open transactions of: left-open");
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
        }
        assertThat(target.read(partition)).containsExactly("3=plain0");
        assertSameBatches(partition);
    }

    @Test
    void findsProducersThatStillWrite() throws Exception {
        TopicPartition partition = source.topic("busy", 1);
        mirror("busy");
        try (KafkaProducer<String, String> producer = source.producer()) {
            eventually(() -> {
                CompletableFuture<TypedLine> report =
                        CompletableFuture.supplyAsync(() -> target.typed("switch", "--dry-run", "--quiet-ms", "200"));
                while (!report.isDone()) {
                    MirrorClients.write(producer, partition, "v", 1);
                }
                assertThat(report.get().code()).isOne();
                assertThat(report.get().complaints())
                        .contains("It would fail now. Producers still write at the source; stop them first: busy.");
            });
        }
    }

    @Test
    void aForcedSwitchAbortsOpenTransactionsHere() throws Exception {
        TopicPartition partition = source.topic("forced", 1);
        mirror("forced");
        try (KafkaProducer<String, String> producer =
                source.producer("transactional.id", "forced", "transaction.timeout.ms", "600000")) {
            producer.initTransactions();
            producer.beginTransaction();
            MirrorClients.write(producer, partition, "open", 3);
            target.awaitCopy("forced");
            target.mirror("stop");
            producer.abortTransaction();
        }
        assertThat(target.mirror("switch", "--force")).contains("without the source");
        target.write(partition, "here", 1);
        assertThat(target.read(partition)).containsExactly("4=here0");
    }
}
