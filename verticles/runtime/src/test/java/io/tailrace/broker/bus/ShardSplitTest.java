// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class ShardSplitTest {

    @Test
    void givesAShardNoMorePartsWithOneMessageThanItMayAndKeepsTheirOrder(Vertx vertx) {
        ShardSplit<Integer, String> split = new ShardSplit<>(new Bus(vertx, 1, 2), 2);
        Uuid topic = new Uuid(1, 2);
        for (int i = 0; i < 10; i += 2) { // neighbours go to the other shard
            split.add(new PartitionKey(topic, "t", i), i, "answer " + i);
        }
        split.add(new PartitionKey(topic, "t", 1), 1, "answer 1");

        assertThat(split.shards())
                .extracting(ShardSplit.Shard::parts)
                .containsExactly(List.of(0, 2), List.of(4, 6), List.of(8), List.of(1));
        assertThat(split.shards().get(1).answers()).containsExactly("answer 4", "answer 6");
        assertThat(split.shards().subList(0, 3))
                .extracting(ShardSplit.Shard::number)
                .containsOnly(split.shards().get(0).number());
        assertThat(split.shards().get(3).number())
                .isNotEqualTo(split.shards().get(0).number());
    }
}
