// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.replication.CopiedPartitions.Fate;
import io.tailrace.support.TestOptions;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** {@code -Dtailrace.seeds=n} runs that many, {@code -Dtailrace.seed=n} one. */
class CopySessionTest {

    private static final List<Integer> FOLLOWERS = List.of(2, 3);
    private static final int SEEDS = 200;
    private static final int STEPS = 300;

    /** Whatever happens and gets lost: leaders and followers take the same actions at the same times as if every fetch named every partition. */
    @Test
    void copiesAsIfEveryFetchNamedEveryPartition() {
        long toldInSessions = 0;
        long toldInWholeLists = 0;
        for (long seed : TestOptions.seeds(SEEDS).toArray()) {
            Random random = new Random(seed);
            int partitions = 1 + random.nextInt(6);
            CopiedPartitions whole = new CopiedPartitions(false, partitions, FOLLOWERS);
            CopiedPartitions sessions = new CopiedPartitions(true, partitions, FOLLOWERS);
            for (int step = 0; step < STEPS; step++) {
                long choice = random.nextLong();
                String did = change(whole, partitions, new Random(choice));
                change(sessions, partitions, new Random(choice));
                String at = "seed " + seed + ", step " + step + ": " + did;
                assertThat(sessions.trace()).as(at).isEqualTo(whole.trace());
                assertThat(sessions.state()).as(at).isEqualTo(whole.state());
            }
            toldInSessions += sessions.told();
            toldInWholeLists += whole.told();
        }
        assertThat(toldInSessions).isLessThan(toldInWholeLists);
    }

    private static String change(CopiedPartitions cluster, int partitions, Random random) {
        int partition = random.nextInt(partitions);
        int follower = FOLLOWERS.get(random.nextInt(FOLLOWERS.size()));
        int kind = random.nextInt(100);
        if (kind < 55) {
            int fate = random.nextInt(30);
            Fate drawn = fate == 0 ? Fate.REQUEST_LOST : fate == 1 ? Fate.ANSWER_LOST : Fate.ARRIVES;
            cluster.fetch(follower, drawn);
            return "fetch of " + follower + " " + drawn;
        } else if (kind < 67) {
            cluster.pass(random.nextInt(random.nextInt(10) == 0 ? 3_000 : 300));
            return "time passes";
        } else if (kind < 79) {
            cluster.append(partition, 1 + random.nextInt(4));
            return "append to " + partition;
        } else if (kind < 87) {
            cluster.tick();
            return "tick";
        } else if (kind < 92) {
            cluster.settle(partition);
            return "in-sync replicas of " + partition;
        } else if (kind < 94) {
            cluster.trim(partition, random.nextDouble());
            return "trim " + partition;
        } else if (kind < 97) {
            cluster.elect(partition);
            if (random.nextBoolean()) {
                FOLLOWERS.forEach(it -> cluster.hear(it, partition));
            }
            return "new epoch of " + partition;
        } else if (kind < 98) {
            FOLLOWERS.forEach(it -> cluster.hear(it, partition));
            return "followers hear of " + partition;
        } else if (kind < 99) {
            cluster.restart(follower);
            return "restart of " + follower;
        }
        cluster.restartLeader(random.nextBoolean() ? Fate.ARRIVES : Fate.REQUEST_LOST);
        return "restart of the leader";
    }

    @Test
    void sendsOnlyChangedPartitions() {
        CopiedPartitions cluster = new CopiedPartitions(true, 1_000, List.of(2));
        cluster.fetch(2, Fate.ARRIVES);
        assertThat(cluster.told()).isEqualTo(1_000);
        for (int round = 0; round < 10; round++) {
            cluster.fetch(2, Fate.ARRIVES);
        }
        assertThat(cluster.told()).as("idle").isZero();

        cluster.append(7, 3);
        for (int round = 0; round < 10; round++) {
            cluster.fetch(2, Fate.ARRIVES);
        }

        assertThat(cluster.told())
                .as("once to say that it has the records, once that it knows they are committed")
                .isEqualTo(2);
    }

    @Test
    void beginsAnewNowAndThenWithoutAPause() {
        CopiedPartitions cluster = new CopiedPartitions(true, 5, List.of(2));
        cluster.fetch(2, Fate.ARRIVES);
        cluster.told();
        cluster.pass(CopySession.RENEWAL_MS);

        cluster.fetch(2, Fate.ARRIVES);
        assertThat(cluster.told()).isZero();
        cluster.fetch(2, Fate.ARRIVES);

        assertThat(cluster.told()).isEqualTo(5);
    }

    @Test
    void aFetchThatComesLateOrTwiceIsNoPartOfASession() {
        FollowerSessions<String> sessions = new FollowerSessions<>();
        assertThat(sessions.fetched(2, 5, new FetchNumber(0, 1)))
                .as("never begun")
                .isNull();
        FollowerSession<String> first = sessions.fetched(2, 5, new FetchNumber(0, 0));
        assertThat(sessions.fetched(2, 5, new FetchNumber(0, 1))).isSameAs(first);
        assertThat(sessions.fetched(2, 5, new FetchNumber(0, 1))).as("twice").isNull();
        assertThat(sessions.fetched(2, 5, new FetchNumber(0, 0)))
                .as("the first one, twice")
                .isNull();
        assertThat(sessions.fetched(2, 5, new FetchNumber(0, 3)))
                .as("one is lost")
                .isNull();

        FollowerSession<String> next = sessions.fetched(2, 6, new FetchNumber(0, 0));

        assertThat(next).isNotNull().isNotSameAs(first);
        assertThat(sessions.fetched(2, 5, new FetchNumber(1, 0)))
                .as("of an earlier start")
                .isNull();
        assertThat(sessions.of(2)).isSameAs(next);
    }
}
