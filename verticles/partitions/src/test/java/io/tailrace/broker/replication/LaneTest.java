// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.List;
import org.junit.jupiter.api.Test;

class LaneTest {

    @Test
    void eachPartitionHasOneLaneAndBothNodesAgreeOnIt() {
        for (int here = 1; here <= 24; here++) {
            for (int there = 1; there <= 24; there++) {
                List<Lane> lanes = Lane.between(here, there);
                for (int partition = 0; partition < 50; partition++) {
                    String topic = "a topic with a long name " + partition % 7;
                    assertThat(containing(lanes, PartitionKey.shard(topic, partition, here)))
                            .hasSize(1)
                            .isEqualTo(containing(lanes, PartitionKey.shard(topic, partition, there)));
                }
            }
        }
    }

    private static List<Lane> containing(List<Lane> lanes, int shard) {
        return lanes.stream().filter(lane -> lane.contains(shard)).toList();
    }

    @Test
    void lanesGrowWithTheShardsThatBothNodesHave() {
        assertThat(Lane.between(1, 1)).containsExactly(Lane.ALL);
        assertThat(Lane.between(3, 4)).containsExactly(Lane.ALL);
        assertThat(Lane.between(4, 6)).hasSize(2);
        assertThat(Lane.between(4, 4)).hasSize(4);
        assertThat(Lane.between(11, 11)).hasSize(8);
    }

    @Test
    void allResponsesOfALeaderTake32MiBOrAsMuchAsSingleLanes() {
        for (int followers = 1; followers <= 100; followers++) {
            int nodes = followers + 1;
            assertThat(Lane.ALL.maxResponseBytes(nodes)).isEqualTo(4 << 20);
            for (int shards = 1; shards <= 16; shards++) {
                long pair = Lane.between(shards, shards).stream()
                        .mapToLong(lane -> lane.maxResponseBytes(nodes))
                        .sum();
                assertThat(followers * pair).isLessThanOrEqualTo(Math.max(32 << 20, followers * (4L << 20)));
            }
        }
    }
}
