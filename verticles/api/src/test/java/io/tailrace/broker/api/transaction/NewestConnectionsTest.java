// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NewestConnectionsTest {

    private static final long PRODUCER = 7;

    private final NewestConnections connections = new NewestConnections();

    @Test
    void aRequestByAConnectionThatWasGivenUpIsLate() {
        assertThat(connections.isTimely(PRODUCER, 1)).isTrue();
        assertThat(connections.isTimely(PRODUCER, 2)).isTrue();
        assertThat(connections.isTimely(PRODUCER, 1)).isFalse();
        assertThat(connections.isTimely(PRODUCER, 2)).isTrue();
    }

    @Test
    void aProducerWithSeveralConnectionsIsHeardWhenItAsksAgain() {
        assertThat(connections.isTimely(PRODUCER, 2)).isTrue();
        assertThat(connections.isTimely(PRODUCER, 1)).isFalse();
        assertThat(connections.isTimely(PRODUCER, 1)).isTrue();
    }

    @Test
    void remembersSoManyProducersAndNoMore() {
        assertThat(connections.isTimely(PRODUCER, 2)).isTrue();
        for (int other = 0; other < NewestConnections.MAX_PRODUCERS; other++) {
            assertThat(connections.isTimely(100 + other, 2)).isTrue();
        }
        assertThat(connections.isTimely(PRODUCER, 1)).as("forgotten").isTrue();
    }
}
