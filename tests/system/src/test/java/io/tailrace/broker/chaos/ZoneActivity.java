// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;

/** Keeps the leaders of the pages' topic in a rack that changes with each round. They must return there after faults. */
final class ZoneActivity extends Activity {

    private String rack = "";

    ZoneActivity(SecuredCluster cluster, EverythingOptions options) {
        super(cluster, options);
    }

    @Override
    boolean needsUpgrade() {
        return true;
    }

    @Override
    void begin() throws InterruptedException {
        rack = anyRack();
        cluster.configure(ConfigResource.Type.TOPIC, PageActivity.TOPIC, Map.of("leader.racks", rack));
    }

    @Override
    void check() throws InterruptedException {
        referee.await("the leaders of " + PageActivity.TOPIC + " are in rack " + rack, () -> {
            List<TopicPartitionInfo> partitions =
                    cluster.describe(PageActivity.TOPIC).partitions();
            return partitions.stream().allMatch(it -> rack.equals(it.leader().rack())) ? "" : partitions.toString();
        });
    }
}
