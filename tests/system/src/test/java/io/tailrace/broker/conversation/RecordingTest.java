// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conversation.Recording.Recorded;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RecordingTest {

    @Test
    void aRecordingSurvivesARoundTripThroughText() {
        Versions versions = Versions.parse("3:0-13 18:0-5");
        Map<String, Object> ordinary = Map.of("topics", List.of(Map.of("name", "~ü \n\"a\"", "error_code", 3)));
        Map<String, Object> silence = Map.of(Peer.OUTCOME, "no answer");
        Recording recording = new Recording(
                versions,
                List.of(
                        new Recorded(4, "ab12", List.of(ordinary, silence, ordinary)),
                        new Recorded(9, "0", List.of(silence))));

        assertThat(Recording.parse(recording.text())).isEqualTo(recording);
        assertThat(recording.text().lines().filter(line -> line.startsWith("{")))
                .hasSize(2);
    }
}
