// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.replication.LeaderEffect.AlterIsr;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Node 1 leads with 10 records on its disk. Its followers have records that they have not synced yet. */
class UnsyncedFollowersTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final List<Integer> NONE = List.of();
    private static final List<Integer> THIRD = List.of(3);

    private final LeaderReplica<String> leader = new LeaderReplica<>(1, new HighWatermark(0), 30_000);

    @Test
    void commitsOnlyRecordsThatAllFollowersHaveSynced() {
        elect(replicas(0, ALL, 2, NONE));
        fetch(2, 10, 6);
        fetch(3, 8, 4);
        assertThat(leader.highWatermark()).isEqualTo(4);

        fetch(3, 10, 10);
        assertThat(leader.highWatermark()).isEqualTo(6);
    }

    @Test
    void waitsForTheDiskOfALateReplicaAndTakesItOffTheList() {
        elect(replicas(0, ALL, 2, THIRD));
        fetch(2, 10, 10);

        assertThat(proposed(fetch(3, 10, 4))).containsExactly(NONE);
        assertThat(leader.highWatermark()).isEqualTo(4);
    }

    @Test
    void commitsNothingWithTooFewDisksUntilTheControllerKnowsOfTheSync() {
        leader.step(new LeaderEvent.Elected<>(replicas(0, List.of(1, 3), 2, THIRD), 10, 10), 0);

        assertThat(proposed(fetch(3, 10, 4))).isEmpty();
        assertThat(proposed(fetch(3, 10, 10))).containsExactly(NONE);
        assertThat(leader.highWatermark()).isZero();

        change(replicas(1, List.of(1, 3), 2, NONE));
        assertThat(leader.highWatermark()).isEqualTo(10);
    }

    @Test
    void aLateReplicaThatIsElectedSyncsBeforeItLeavesTheList() {
        ReplicaSet replicas = replicas(0, List.of(1, 3), 1, List.of(1));
        assertThat(proposed(leader.step(new LeaderEvent.Elected<>(replicas, 10, 4), 0)))
                .isEmpty();

        assertThat(proposed(leader.step(new LeaderEvent.Synced<>(10), 0))).containsExactly(NONE);
    }

    @Test
    void aFollowerJoinsOnlyWhenItsSyncedOffsetHasCaughtUp() {
        elect(replicas(0, List.of(1, 2), 2, NONE));
        fetch(2, 10, 10);

        assertThat(proposed(fetch(3, 10, 4))).isEmpty();
        assertThat(proposed(fetch(3, 10, 10))).hasSize(1);
    }

    @Test
    void aFollowerThatHasAllRecordsButNeverSyncsThemLeavesTheIsr() {
        elect(replicas(0, ALL, 1, NONE));
        fetch(2, 10, 4);
        fetch(3, 10, 10);

        assertThat(leader.step(new LeaderEvent.Ticked<>(10), 30_000)).isEmpty();
        List<LeaderEffect.InSyncReplica> remaining =
                List.of(new LeaderEffect.InSyncReplica(1, 7), new LeaderEffect.InSyncReplica(3, 7));
        assertThat(leader.step(new LeaderEvent.Ticked<>(10), 30_001)).containsExactly(new AlterIsr<>(0, 0, remaining));
        assertThat(leader.describeLag(2, 10, 30_001)).isEqualTo("it has reported no sync for 30001 ms");

        ReplicaSet without = new ReplicaSet(0, 1, ALL, List.of(1, 3), 1, Map.of(1, 7L, 2, 7L, 3, 7L));
        leader.step(new LeaderEvent.ReplicasChanged<>(without), 30_002);
        assertThat(leader.highWatermark()).isEqualTo(10);
    }

    @Test
    void aSharedStallDoesNotCountAsLag() {
        elect(replicas(0, ALL, 1, NONE));
        fetch(2, 10, 4);
        fetch(3, 4, 4);

        assertThat(leader.step(new LeaderEvent.Ticked<>(10, 5_000), 35_000)).isEmpty();
        assertThat(leader.step(new LeaderEvent.Ticked<>(10, 5_000), 35_001))
                .containsExactly(new AlterIsr<>(0, 0, List.of(new LeaderEffect.InSyncReplica(1, 7))));
    }

    /** The records of a topic without syncs keep a follower fetching while its sync hangs. */
    @Test
    void aFollowerThatKeepsFetchingButNeverSyncsLeavesTheIsr() {
        elect(replicas(0, ALL, 1, NONE));
        fetch(3, 10, 10);
        for (long nowMs = 0; nowMs <= 30_000; nowMs += 1_000) {
            leader.step(new LeaderEvent.FollowerFetched<>(2, 7, 0, 10, 10, 0, null, 4), nowMs);
        }

        List<LeaderEffect.InSyncReplica> remaining =
                List.of(new LeaderEffect.InSyncReplica(1, 7), new LeaderEffect.InSyncReplica(3, 7));
        assertThat(leader.step(new LeaderEvent.Ticked<>(10), 30_001)).containsExactly(new AlterIsr<>(0, 0, remaining));
    }

    private static ReplicaSet replicas(int partitionEpoch, List<Integer> isr, int minInSync, List<Integer> late) {
        // Node 2 is out of sync only when it is fenced.
        Map<Integer, Long> active = isr.contains(2) ? Map.of(1, 7L, 2, 7L, 3, 7L) : Map.of(1, 7L, 3, 7L);
        return new ReplicaSet(0, partitionEpoch, ALL, isr, minInSync, active, late, false, false);
    }

    private List<LeaderEffect<String>> elect(ReplicaSet replicas) {
        List<LeaderEffect<String>> effects = leader.step(new LeaderEvent.Elected<>(replicas, 0, 0), 0);
        assertThat(leader.step(new LeaderEvent.Synced<>(10), 0)).isEmpty();
        return effects;
    }

    private List<LeaderEffect<String>> change(ReplicaSet replicas) {
        return leader.step(new LeaderEvent.ReplicasChanged<>(replicas), 0);
    }

    private List<LeaderEffect<String>> fetch(int node, long written, long synced) {
        return leader.step(new LeaderEvent.FollowerFetched<>(node, 7, 0, written, 10, 0, null, synced), 0);
    }

    /** The late replicas of each proposal. */
    private static List<List<Integer>> proposed(List<LeaderEffect<String>> effects) {
        return effects.stream()
                .filter(it -> it instanceof AlterIsr<String>)
                .map(it -> ((AlterIsr<String>) it).late())
                .toList();
    }
}
