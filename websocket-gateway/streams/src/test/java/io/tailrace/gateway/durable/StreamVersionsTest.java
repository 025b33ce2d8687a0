// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static io.tailrace.gateway.durable.ModelPartition.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.streams.StreamRequest.Producer;
import io.tailrace.protocol.streams.StreamSettings;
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
