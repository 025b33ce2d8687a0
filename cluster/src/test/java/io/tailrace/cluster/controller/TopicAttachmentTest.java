// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.AttachTopic;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.StoredTopic;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopicAttachmentTest {
    private static final Uuid OWN_STORE = new Uuid(1, 1);
    private static final Uuid OLD_STORE = new Uuid(2, 2);
    private static final Uuid OLD_TOPIC = new Uuid(3, 3);
    private static final long OLD_PRODUCER_ID = (5L << 40) - 1;

    private final ControllerHarness harness = ControllerHarness.leadingThree();

    @BeforeEach
    void claimFolder() {
        report(2, RemoteImage.ATTACHED_LOGS);
        report(3, RemoteImage.ATTACHED_LOGS);
        harness.ask(new ControllerRequest.ClaimRemoteStore(OWN_STORE));
    }

    @Test
    void createsTheTopicAboveTheOldEpochsAndProducerIds() {
        AttachTopic request = request(2, OLD_STORE, OLD_TOPIC);
        assertThat(ask(request).isOk()).isTrue();

        ClusterImage image = harness.published();
        TopicImage topic = image.topic("old").orElseThrow();
        assertThat(topic.partitions()).hasSize(2).allMatch(it -> it.leaderEpoch() > 7);
        assertThat(image.nextProducerId()).isGreaterThan(OLD_PRODUCER_ID);
        assertThat(image.remote().logs().get(topic.id()).values()).hasSize(2).allSatisfy(log -> {
            assertThat(log.generation()).isBetween(1L, image.version());
            assertThat(log)
                    .usingRecursiveComparison()
                    .ignoringFields("generation")
                    .isEqualTo(request.partitions().getFirst().log());
        });
        assertThat(ImageSnapshot.decode(ImageSnapshot.encode(image)).remote()).isEqualTo(image.remote());
    }

    @Test
    void aRepetitionChangesNothingAndAnotherTopicOfThatNameIsRefused() {
        ask(request(2, OLD_STORE, OLD_TOPIC));
        long version = harness.published().version();

        assertThat(ask(request(2, OLD_STORE, OLD_TOPIC)).isOk()).isTrue();
        assertThat(ask(request(2, OLD_STORE, new Uuid(4, 4))).error()).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
        assertThat(harness.published().version()).isEqualTo(version);
    }

    /** A controller that fails between the log entries of a large topic leaves its first partitions. */
    @Test
    void aRepetitionCompletesATopicThatExceedsOneLogEntry() {
        ask(request(100, OLD_STORE, OLD_TOPIC));

        assertThat(ask(request(5_000, OLD_STORE, OLD_TOPIC)).isOk()).isTrue();

        TopicImage topic = harness.published().topic("old").orElseThrow();
        assertThat(topic.partitions()).hasSize(5_000).allMatch(it -> it.leaderEpoch() > 7);
        assertThat(harness.published().remote().logs().get(topic.id())).hasSize(5_000);
    }

    @Test
    void refusesWhileANodeCannotReadAttachedLogs() {
        report(3, 1);

        assertThat(ask(request(1, OLD_STORE, OLD_TOPIC)).message()).contains("Node 3", "Upgrade");
        assertThat(harness.published().topic("old")).isEmpty();
    }

    @Test
    void refusesObjectsThatItsOwnSweepsWouldDelete() {
        assertThat(ask(request(1, OWN_STORE, OLD_TOPIC)).message()).contains("own folder");
    }

    private static AttachTopic request(int partitions, Uuid storeId, Uuid topicId) {
        RemoteLog log = new RemoteLog(0, 0, 0, -1, List.of(), List.of(new RemoteLog.Origin(storeId, topicId, 9, 140)));
        for (int start = 0; start < 140; start += 10) {
            log = log.append(new RemoteSpan(0, start, start + 10, 100, 1, new RemoteSpan.ObjectRef(7, 1, 100, 50)), 7);
        }
        var topic = new ControllerRequest.NewTopic(
                "old", partitions, 2, new TreeMap<>(), Map.of("remote.storage.enable", Optional.of("true")));
        return new AttachTopic(
                topic, Collections.nCopies(partitions, new StoredTopic.Partition(7, log.trim(5))), OLD_PRODUCER_ID);
    }

    private Outcome ask(AttachTopic request) {
        return ((ControllerReply.Done) harness.ask(request)).outcome();
    }

    private void report(int node, int level) {
        harness.ask(new ControllerRequest.BrokerHeartbeat(
                node,
                harness.broker(node).epoch(),
                harness.published().version(),
                false,
                false,
                Map.of(RemoteImage.FEATURE, (short) level)));
    }
}
