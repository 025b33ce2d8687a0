// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Writes records, users and a group's offsets to a cluster, and checks later that it has all that it acknowledged. */
public final class Ledger extends StockClients {

    private static final String NAME = "ledger";
    private static final List<TopicPartition> PARTITIONS =
            IntStream.range(0, 6).mapToObj(it -> new TopicPartition(NAME, it)).toList();

    private final String address;
    private final List<String> values = new ArrayList<>();
    private final List<String> users = new ArrayList<>();
    private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();

    /** Creates the topic, with a replica on each node. */
    public Ledger(String address, int nodes) throws Exception {
        this.address = address;
        try (Admin admin = admin()) {
            eventually(() -> assertThat(admin.describeCluster().nodes().get()).hasSize(nodes));
            createTopics(admin, new NewTopic(NAME, PARTITIONS.size(), (short) nodes));
        }
    }

    @Override
    public String address() {
        return address;
    }

    /** Adds a record to each partition, and a user, and moves the group. */
    public void write() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer("linger.ms", "0")) {
            values.addAll(send(producer, "written"));
        }
        addUserAndOffset();
    }

    /** Like {@link #write}, but with an aborted and a committed transaction. */
    public void transact() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer("transactional.id", NAME, "max.block.ms", "120000")) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, "aborted");
            producer.abortTransaction();
            producer.beginTransaction();
            List<String> sent = send(producer, "committed");
            producer.commitTransaction();
            values.addAll(sent);
        }
        addUserAndOffset();
    }

    private List<String> send(KafkaProducer<byte[], byte[]> producer, String kind) throws Exception {
        List<String> sent = new ArrayList<>();
        for (TopicPartition partition : PARTITIONS) {
            String value = kind + " " + users.size() + " in " + partition;
            producer.send(new ProducerRecord<>(NAME, partition.partition(), null, value.getBytes(UTF_8)))
                    .get();
            sent.add(value);
        }
        return sent;
    }

    private void addUserAndOffset() {
        users.add("user-" + users.size());
        offsets.put(PARTITIONS.getFirst(), new OffsetAndMetadata(users.size()));
        try (Admin admin = admin()) {
            eventually(() -> addUser(admin, users.getLast(), ScramMechanism.SCRAM_SHA_256, "a password"));
            eventually(
                    () -> admin.alterConsumerGroupOffsets(NAME, offsets).all().get());
        }
    }

    public void assertComplete() {
        try (Admin admin = admin()) {
            eventually(() -> {
                assertThat(admin.describeUserScramCredentials().users().get())
                        .containsExactlyInAnyOrderElementsOf(users);
                assertThat(committed(admin, NAME)).isEqualTo(offsets);
            });
        }
        try (KafkaConsumer<byte[], byte[]> consumer =
                consumer(PARTITIONS.getFirst(), "isolation.level", "read_committed", "fetch.max.wait.ms", "10")) {
            consumer.assign(PARTITIONS);
            assertThat(BrokerFixture.poll(consumer, values.size()))
                    .extracting(it -> new String(it.value(), UTF_8))
                    .containsExactlyInAnyOrderElementsOf(values);
        }
    }
}
