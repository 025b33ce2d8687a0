// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class JoinedPartitionsTest {

    private static final Uuid TOPIC = Uuid.randomUuid();
    private static final PartitionKey FIRST = new PartitionKey(TOPIC, "t", 0);
    private static final PartitionKey SECOND = new PartitionKey(TOPIC, "t", 1);

    private final JoinedPartitions joined = new JoinedPartitions(3);

    @Test
    void knowsThoseOfTheNewestTransactionOnly() {
        joined.add(1, (short) 0, Set.of(FIRST));
        joined.add(1, (short) 0, Set.of(SECOND));
        assertThat(joined.contains(1, (short) 0, FIRST)).isTrue();
        assertThat(joined.contains(1, (short) 1, FIRST)).isFalse();
        assertThat(joined.contains(2, (short) 0, FIRST)).isFalse();

        joined.add(1, (short) 1, Set.of(SECOND));
        assertThat(joined.contains(1, (short) 0, SECOND)).isFalse();
        assertThat(joined.contains(1, (short) 1, FIRST)).isFalse();
        assertThat(joined.contains(1, (short) 1, SECOND)).isTrue();
    }

    @Test
    void forgetsTheProducerThatHasNotWrittenForLongest() {
        joined.add(1, (short) 0, Set.of(FIRST));
        joined.add(2, (short) 0, Set.of(FIRST, SECOND));
        assertThat(joined.contains(1, (short) 0, FIRST)).isTrue(); // writes again

        joined.add(3, (short) 0, Set.of(SECOND));
        assertThat(joined.contains(1, (short) 0, FIRST)).isTrue();
        assertThat(joined.contains(2, (short) 0, FIRST)).isFalse();
        assertThat(joined.contains(3, (short) 0, SECOND)).isTrue();
    }
}
