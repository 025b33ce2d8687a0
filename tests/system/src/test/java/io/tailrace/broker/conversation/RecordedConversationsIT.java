// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.conversation.Recording.Recorded;
import io.tailrace.support.KafkaCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node answers as Apache Kafka did when it was recorded.
 *
 * <p>{@code -Drecording=target/kafka-answers.txt} takes all that {@link KafkaPeerIT} heard instead of the short recording.
 */
final class RecordedConversationsIT {

    static final Path RECORDING = Path.of("src", "test", "resources", "conversations", "kafka-4.4.0.txt");

    @TempDir
    Path dir;

    @Test
    void answersMatchKafkasExceptForKnownDifferences() throws Exception {
        Recording recording =
                Recording.parse(Files.readString(Path.of(System.getProperty("recording", RECORDING.toString()))));
        List<Recorded> recorded = recording.conversations();
        Findings findings = new Findings();
        try (BrokerFixture node = BrokerFixture.start(dir, KafkaCluster.SHARED_SETTINGS);
                Talkers talkers = new Talkers(node.port())) {
            Peer.greet(node.port());
            for (int from = 0; from < recorded.size(); from += Talkers.PORTION) {
                compare(
                        recorded.subList(from, Math.min(from + Talkers.PORTION, recorded.size())),
                        recording.versions(),
                        talkers,
                        findings);
            }
        }
        Files.writeString(Path.of("target", "conversations.txt"), findings.toString());
        assertThat(findings.unexplained()).as(findings.toString()).isEmpty();
        assertThat(findings.outdated(false)).as("differences that are none").isEmpty();
    }

    private static void compare(List<Recorded> recorded, Versions versions, Talkers talkers, Findings findings)
            throws Exception {
        List<Conversation> conversations = recorded.stream()
                .map(each -> Conversation.of(each.seed(), versions))
                .toList();
        List<Future<List<Map<String, Object>>>> answers = talkers.speak(conversations);
        for (int i = 0; i < answers.size(); i++) {
            assertThat(conversations.get(i).fingerprint())
                    .as(
                            "requests of seed %d; if they have changed, record the answers anew",
                            recorded.get(i).seed())
                    .isEqualTo(recorded.get(i).fingerprint());
            findings.add(
                    conversations.get(i),
                    recorded.get(i).answers(),
                    answers.get(i).get());
        }
    }
}
