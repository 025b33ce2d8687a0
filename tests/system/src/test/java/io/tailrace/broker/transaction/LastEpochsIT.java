// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.LogRead;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.producer.TransactionTerms;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each transaction has an epoch of its own, of which a producer id has 32,767. */
class LastEpochsIT {

    private static final String ID = "busy";
    private static final int TRANSACTIONS = 100;
    private static final short BEGIN = 32_760;
    private static final String[] ONE_PARTITION = {"transaction.state.log.num.partitions", "1"};

    @TempDir
    Path dir;

    @Test
    void aProducerGoesOnWithANewIdWhenItsEpochsAreUsedUp() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir, ONE_PARTITION);
                KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", ID)) {
            producer.initTransactions();
        }
        useUpEpochs(dir);
        try (BrokerFixture node = BrokerFixture.start(dir, ONE_PARTITION)) {
            TopicPartition partition = node.topic("orders", 1);
            List<String> committed = new ArrayList<>();
            Map<Long, List<Integer>> epochsById = new LinkedHashMap<>();
            try (Admin admin = node.admin();
                    KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", ID)) {
                producer.initTransactions();
                for (int i = 0; i < TRANSACTIONS; i++) {
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>("orders", ("order " + i).getBytes(UTF_8)))
                            .get(60, TimeUnit.SECONDS);
                    TransactionDescription open = admin.describeTransactions(List.of(ID))
                            .description(ID)
                            .get(60, TimeUnit.SECONDS);
                    epochsById
                            .computeIfAbsent(open.producerId(), first -> new ArrayList<>())
                            .add(open.producerEpoch());
                    if (i % 4 == 3) {
                        producer.abortTransaction();
                    } else {
                        producer.commitTransaction();
                        committed.add("order " + i);
                    }
                }
            }
            assertThat(epochsById.values())
                    .as("%s", epochsById)
                    .containsExactly(rising(BEGIN, 7), rising(0, TRANSACTIONS - 7));
            try (KafkaConsumer<byte[], byte[]> consumer =
                    node.consumer(partition, "isolation.level", "read_committed")) {
                assertThat(BrokerFixture.poll(consumer, committed.size()))
                        .extracting(record -> new String(record.value(), UTF_8))
                        .isEqualTo(committed);
            }
        }
    }

    private static List<Integer> rising(int from, int count) {
        List<Integer> epochs = new ArrayList<>();
        for (int epoch = from; epoch < from + count; epoch++) {
            epochs.add(epoch);
        }
        return epochs;
    }

    /** Writes down, in the log of the coordinator, that the producer has had all epochs before {@link #BEGIN}. */
    private static void useUpEpochs(Path data) {
        ShardLog shard = ShardLog.open(
                LogDirectories.open(new RealDisk(), List.of(data)),
                ShardLogConfig.of(0),
                any -> true,
                LogConfig.DEFAULT,
                System.currentTimeMillis());
        PartitionLog log =
                shard.partition(new TopicPartition("__transaction_state", 0)).orElseThrow();
        LogRead.Records last = (LogRead.Records) log.read(log.logEndOffset() - 1, 1 << 20, log.logEndOffset(), true);
        ByteBuffer bytes = ByteBuffer.allocate(last.sizeBytes());
        last.slices().forEach(slice -> slice.copyTo(bytes));
        last.release();
        for (Record record : MemoryRecords.readableRecords(bytes.flip()).records()) {
            ByteBuffer value = record.value();
            short version = value.getShort();
            TransactionLogValue state = new TransactionLogValue(new ByteBufferAccessor(value), version);
            state.setProducerEpoch((short) (BEGIN - 1));
            SimpleRecord changed = new SimpleRecord(
                    record.timestamp(),
                    Utils.toArray(record.key()),
                    MessageUtil.toVersionPrefixedBytes(version, state));
            log.append(
                    MemoryRecords.withRecords(Compression.NONE, changed).buffer(),
                    log.latestEpoch(),
                    AppendOrigin.COORDINATOR,
                    TransactionTerms.NONE,
                    System.currentTimeMillis());
        }
        shard.close();
    }
}
