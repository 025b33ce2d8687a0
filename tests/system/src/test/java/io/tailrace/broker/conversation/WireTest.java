// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.Schema;
import org.junit.jupiter.api.Test;

/** Kafka's own classes read the same values that were filled in and written. */
final class WireTest {

    private static OffsetCommitRequestData commit(int version, Object... pairs) {
        Schema schema = ApiKeys.OFFSET_COMMIT.messageType.requestSchemas()[version];
        Map<String, Object> message = Form.fill(schema, Defaults.with(ApiKeys.OFFSET_COMMIT, pairs));
        UnaryOperator<Object> nothingLearned = told -> told instanceof Learned learned ? learned.otherwise() : told;
        return new OffsetCommitRequestData(
                new ByteBufferAccessor(Wire.write(schema, message, nothingLearned)), (short) version);
    }

    @Test
    void fieldsHaveTheirDefaultsInEveryVersion() {
        assertThat(commit(2).groupId()).isEqualTo("~g");
        assertThat(commit(9).topics().get(0).name()).isEqualTo("~a");
        assertThat(commit(10).topics().get(0).partitions().get(0).committedOffset())
                .isEqualTo(5);
    }

    @Test
    void valuesReachTheFieldTheyName() {
        var topics = commit(
                        9,
                        "topics",
                        List.of("~a", "~b"),
                        "partitions",
                        List.of(3, 4),
                        "topics.partitions.committed_offset",
                        7L)
                .topics();
        assertThat(topics).extracting(it -> it.name()).containsExactly("~a", "~b");
        assertThat(topics.get(1).partitions())
                .extracting(it -> it.partitionIndex())
                .containsExactly(3, 4);
        assertThat(topics.get(1).partitions())
                .extracting(it -> it.committedOffset())
                .containsOnly(7L);
    }
}
