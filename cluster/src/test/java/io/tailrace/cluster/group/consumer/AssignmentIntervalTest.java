// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static io.tailrace.cluster.group.consumer.ProtocolMember.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code consumer.assignment.interval.ms}: a change soon after an assignment waits for the next one. */
class AssignmentIntervalTest {

    private static final int INTERVAL_MS = 2_000;

    private final GroupBench bench = new GroupBench();
    private final ProtocolMember first = new ProtocolMember(bench, "first", "t");

    @BeforeEach
    void assignToTheFirst() {
        bench.topic("t", 4);
        bench.groupConfig(GROUP, "consumer.assignment.interval.ms", Integer.toString(INTERVAL_MS));
        bench.advance(INTERVAL_MS);
        first.beatAndReconcile();
        assertThat(first.owned()).as("nobody waits for a first assignment").hasSize(4);
    }

    @Test
    void aMemberThatJoinsSoonAfterAnAssignmentGetsItsPartWithTheNext() {
        ProtocolMember second = new ProtocolMember(bench, "second", "t");
        bench.advance(INTERVAL_MS - 1);
        ProtocolMember.settle(second, first);
        assertThat(second.owned()).isEmpty();
        assertThat(first.owned()).hasSize(4);
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Assigning");

        bench.advance(1);
        ProtocolMember.settle(second, first);
        assertThat(second.owned()).hasSize(2);
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Stable");
    }

    @Test
    void aClassicMemberIsNotSentToJoinAgainBeforeThereIsSomethingForIt() {
        ClassicConsumer second = new ClassicConsumer(bench, "second", null, "t");
        for (int step = 0; step < 6; step++) {
            second.poll();
        }
        assertThat(second.owned()).isEmpty();
        assertThat(second.poll()).isEqualTo(Errors.NONE);

        bench.advance(INTERVAL_MS);
        assertThat(second.poll()).isEqualTo(Errors.REBALANCE_IN_PROGRESS);
        for (int step = 0; step < 6; step++) {
            second.poll();
            first.beatAndReconcile();
        }
        assertThat(second.owned()).hasSize(2);
    }
}
