// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static io.tailrace.gateway.durable.ModelPartition.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamVersionsTest {

    private static final String TEXT = "text/plain";

    private final ModelPartition partition = new ModelPartition();

    private static StreamRequest create(String name) {
        return StreamRequest.create("t", name, StreamSettings.of(TEXT), texts("first"));
    }

    private static StreamRequest append(String message) {
        return StreamRequest.append("t", "s", TEXT, texts(message));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRetryOfAConditionalWriteGetsNoVersionWithWritesOfOthers(boolean creates) {
        StreamRequest write = (creates
                        ? create("s").withCondition(StreamRequest.ABSENT)
                        : append("mine")
                                .withCondition(partition.ask(create("s")).offset()))
                .withProducer(new Producer("p", 0, 0));
        String version = partition.ask(write).offset();
        assertThat(partition.ask(write).offset()).isEqualTo(version);
        partition.ask(append("theirs"));

        StreamReply retry = partition.ask(write);

        assertThat(retry.status()).isEqualTo(Status.UNCHANGED);
        assertThat(partition.ask(append("blind").withCondition(retry.offset())).status())
                .isEqualTo(Status.CONDITION_FAILED);
        assertThat(texts(partition.ask(StreamRequest.read("t", "s", retry.offset(), 0))))
                .containsExactly(creates ? "first" : "mine", "theirs");
    }

    /** The Yjs server has stored such offsets with its snapshots, and adds 1 to their second part. */
    @Test
    void anOffsetWithoutAnIdKeepsItsPositionIfItsCountIsOneTooHigh() {
        List<String> all = List.of("a", "b", "c");
        List<String> offsets =
                new ArrayList<>(List.of(partition.ask(create("s")).offset()));
        all.forEach(message -> offsets.add(partition.ask(append(message)).offset()));
        assertThat(offsets.getFirst()).isEqualTo("0000000000000001_0000000000000001");
        partition.machine.setGivesIds(true);
        // The cache of recent messages loses them one by one.
        for (partition.cacheBytes = 3_000; partition.cacheBytes >= 0; partition.cacheBytes -= 500) {
            for (int i = 0; i < offsets.size(); i++) {
                StreamOffset exact = StreamOffset.parse(offsets.get(i));
                String raised = new StreamOffset(exact.logOffset(), exact.count() + 1, StreamOffset.NO_ID).text();
                for (String offset : List.of(offsets.get(i), raised)) {
                    StreamReply read = partition.ask(StreamRequest.read("t", "s", offset, 0));
                    assertThat(texts(read)).isEqualTo(all.subList(i, all.size()));
                    assertThat(read.offset()).isEqualTo(offsets.getLast());
                }
            }
        }
    }

    @Test
    void aStreamKeepsItsIdThroughAnElection() {
        partition.machine.setGivesIds(true);
        String version = partition.ask(create("s")).offset();
        partition.elect();
        assertThat(version.split("_", -1)).hasSize(3);
        assertThat(partition.ask(append("next").withCondition(version)).status())
                .isEqualTo(Status.OK);
    }

    /** It would succeed without writing its messages. */
    @Test
    void aCreationCannotRequireThatTheStreamExists() {
        for (String condition : new String[] {partition.ask(create("s")).offset(), StreamRequest.PRESENT}) {
            assertThat(RequestChecks.check(create("s").withCondition(condition)))
                    .extracting(StreamReply::status)
                    .isEqualTo(Status.INVALID);
        }
    }
}
