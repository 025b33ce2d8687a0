// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class FetchOrderTest {

    private static final Uuid TOPIC = new Uuid(1, 2);

    private final FetchOrder order = new FetchOrder();

    @Test
    void aPartitionThatFoundNoRoomIsNextEvenIfTheOthersAlwaysHaveMore() {
        assertThat(fetch(5, 2)).containsExactly(0, 1, 2, 3, 4);
        assertThat(fetch(5, 2)).containsExactly(2, 3, 4, 0, 1);
        assertThat(fetch(5, 2)).containsExactly(4, 0, 1, 2, 3);
        assertThat(fetch(5, 0)).as("nothing new").containsExactly(1, 2, 3, 4, 0);
        assertThat(fetch(5, 0)).containsExactly(1, 2, 3, 4, 0);
    }

    @Test
    void partitionsMayComeAndGo() {
        assertThat(fetch(5, 4)).hasSize(5);
        assertThat(fetch(3, 1)).containsExactly(0, 1, 2);
        assertThat(fetch(3, 0)).containsExactly(1, 2, 0);
        assertThat(fetch(0, 0)).isEmpty();
        assertThat(fetch(2, 2)).containsExactly(0, 1);
    }

    /** @param served so many in front get records */
    private List<Integer> fetch(int partitions, int served) {
        List<FollowerTurn.Position> asked = order.of(IntStream.range(0, partitions)
                .mapToObj(index -> new FollowerTurn.Position(
                        new PartitionKey(TOPIC, "t", index), new FetchPosition(0, 0, 0, 0), 0, false))
                .toList());
        order.answered(IntStream.range(0, partitions)
                .mapToObj(place -> new FollowerTurn.Answer(
                        asked.get(place).partition(),
                        asked.get(place).position(),
                        null,
                        ByteBuffer.allocate(place < served ? 1 : 0)))
                .toList());
        return asked.stream().map(it -> it.partition().partition()).toList();
    }
}
