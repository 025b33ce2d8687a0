// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.RunsAlone;
import io.tailrace.support.TestOptions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two share groups while nodes are killed and held, and while their members die: accepted records are not delivered again, other records are not
 * lost, and each record that was rejected is among the dead letters once. In one of them records of a key come in order.
 */
@Tag("share-groups")
@RunsAlone
class ShareChaosIT {

    private static final List<Fault> FAULTS = Fault.parse(System.getProperty("tailrace.chaos.faults", "kill,pause"));
    private static final long SECONDS = Long.getLong("tailrace.chaos.seconds", TestOptions.size(30, 100));
    private static final long SEED = TestOptions.seedOrRandom();
    private static final List<String> SETTINGS = List.of(
            "log.dir.min.free.bytes", "16777216",
            "offsets.topic.num.partitions", "4",
            "share.coordinator.state.topic.num.partitions", "4",
            "group.share.delivery.count.limit", "10",
            "group.share.record.lock.duration.ms", Integer.toString(1_000 * ShareWorkload.LOCK_S));

    @Test
    void nothingComesAgainAndNothingIsLost() throws Exception {
        String repeat = "bin/test ShareChaosIT -Dtailrace.seed=" + SEED + " -Dtailrace.chaos.seconds=" + SECONDS
                + " -Dtailrace.chaos.faults=" + Fault.names(FAULTS);
        ChaosRun.play(
                "share", SEED, new ThreeNodeScenario(repeat, FAULTS, SECONDS, SETTINGS, ShareWorkload::new, List.of()));
    }
}
