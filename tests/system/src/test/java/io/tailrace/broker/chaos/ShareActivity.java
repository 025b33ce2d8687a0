// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.broker.chaos.Anomaly.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;

/** A share group with order by key and dead letters. Each round has its own group and topics, which bounds the ledger. */
final class ShareActivity extends Activity {

    private final Queue<Long> written = new ConcurrentLinkedQueue<>();
    private ShareLedger ledger = new ShareLedger();
    private int round;

    ShareActivity(SecuredCluster cluster, EverythingOptions options) {
        super(cluster, options);
    }

    /** Returns the name of the round's group and topic. */
    private String name() {
        return "jobs-" + round;
    }

    private TopicPartition letters() {
        return new TopicPartition("dlq." + name(), 0);
    }

    @Override
    void begin() throws InterruptedException {
        if (round > 0) {
            deleteRound();
        }
        round++;
        written.clear();
        ledger = new ShareLedger();
        String name = name();
        cluster.createTopic(name, 1, SecuredCluster.tiered(16_384, -1));
        cluster.createTopic(letters().topic(), 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        cluster.configure(
                ConfigResource.Type.GROUP,
                name,
                Map.of(
                        "share.auto.offset.reset",
                        "earliest",
                        "share.order",
                        "key",
                        "errors.deadletterqueue.topic.name",
                        letters().topic()));
        Map<String, Object> login = cluster.client(SecuredCluster.APP);
        for (int i = 0; i < 2; i++) {
            startReader(new ShareLoop(cluster.bootstrap(), name, name, true, ledger, history, nextSeed()).with(login));
        }
        startWriter(new ClientLoop("jobs", history, nextSeed()) {
            @Override
            void live(long untilMs) throws Exception {
                try (var producer = new KafkaProducer<>(login, new StringSerializer(), new StringSerializer())) {
                    while (lives(untilMs)) {
                        var job = new ProducerRecord<>(name, "key-" + random.nextInt(10), "job".repeat(100));
                        written.add(producer.send(job).get().offset());
                        rest(500);
                    }
                }
            }
        });
        cluster.shrinkSegments("__share_group_state");
    }

    private void deleteRound() throws InterruptedException {
        Admin admin = cluster.admin();
        referee.await(name() + " is deleted", () -> {
            if (admin.listGroups().all().get().stream()
                    .anyMatch(it -> it.groupId().equals(name()))) {
                admin.deleteShareGroups(List.of(name())).all().get();
            }
            Set<String> topics = new HashSet<>(admin.listTopics().names().get());
            topics.retainAll(Set.of(name(), letters().topic()));
            admin.deleteTopics(topics).all().get();
            return "";
        });
    }

    @Override
    void check() throws InterruptedException {
        expect("the share group had work; that", !written.isEmpty(), true);
        try {
            referee.await(
                    name() + " is done with all records",
                    () -> String.join("; ", ledger.faults(written, readLetters())));
            // The broker's view counts too: the ledger is content with an acknowledgement whose outcome is unknown.
            TopicPartition jobs = new TopicPartition(name(), 0);
            referee.await(name() + " has reached the end", () -> {
                long start = startOffset(cluster);
                return start == cluster.offset(jobs, OffsetSpec.latest()) ? "" : "it starts at " + start;
            });
        } finally {
            stopReaders();
        }
        List<Long> letters = readLetters();
        ledger.faults(written, letters).forEach(fault -> referee.report(Kind.WRONG_RESULT, name() + ": " + fault));
        referee.say("share group: " + written.size() + " records, " + letters.size() + " dead letters");
    }

    private List<Long> readLetters() throws InterruptedException {
        return cluster.read(List.of(letters())).stream()
                .map(it -> Long.valueOf(new String(
                        it.headers().lastHeader("__dlq.errors.offset").value(), UTF_8)))
                .toList();
    }

    private long startOffset(SecuredCluster of) throws Exception {
        return of.admin()
                .listShareGroupOffsets(Map.of(name(), new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(name())
                .get()
                .get(new TopicPartition(name(), 0))
                .startOffset();
    }

    @Override
    Map<String, Object> facts(SecuredCluster of) throws Exception {
        return Map.of("the start of the share group", startOffset(of));
    }
}
