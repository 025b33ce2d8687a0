// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Anomaly.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * One workload of {@link EverythingRun}, with its checks. A run has one or more rounds. In each, the clients of all
 * activities start, faults happen, the cluster heals, and the activities are checked.
 */
abstract class Activity {

    /** The handshakes and logins of a new client cost more CPU than its records. */
    private static final int MEAN_LIFE_MS = 90_000;

    final SecuredCluster cluster;
    final Referee referee;
    final History history;
    final EverythingOptions options;

    private final Random seeds;
    private final List<ClientLoop> writers = new ArrayList<>();
    private final List<ClientLoop> readers = new ArrayList<>();

    Activity(SecuredCluster cluster, EverythingOptions options) {
        this.cluster = cluster;
        this.referee = cluster.referee;
        this.history = referee.history;
        this.options = options;
        this.seeds = new Random(options.seed() ^ getClass().getName().hashCode());
    }

    /** Creates the resources of the round, and starts its clients. */
    abstract void begin() throws Exception;

    /** Checks the round. The cluster is whole, the writers have ended, and the readers still run. */
    abstract void check() throws Exception;

    /** Returns the state, apart from topics and their records, that a restored cluster must share with the original. */
    Map<String, Object> facts(SecuredCluster of) throws Exception {
        return Map.of();
    }

    /** Returns true if the last release lacks a feature, so that the activity begins after the upgrade. */
    boolean needsUpgrade() {
        return false;
    }

    final long nextSeed() {
        return seeds.nextLong();
    }

    final String anyRack() {
        return cluster.rack(1 + seeds.nextInt(cluster.members().size()));
    }

    final void startWriter(ClientLoop loop) {
        writers.add(loop);
        loop.start(MEAN_LIFE_MS);
    }

    final void startReader(ClientLoop loop) {
        readers.add(loop);
        loop.start(MEAN_LIFE_MS);
    }

    /** Returns a loop that repeats a task, with a pause before each attempt. */
    final ClientLoop repeating(String name, int pauseMs, Task task) {
        return new ClientLoop(name, history, nextSeed()) {
            @Override
            void live(long untilMs) throws Exception {
                for (int left = pauseMs; left > 0 && lives(Long.MAX_VALUE); left -= 100) {
                    rest(100);
                }
                if (lives(Long.MAX_VALUE)) {
                    task.run(random);
                }
            }
        };
    }

    interface Task {
        void run(Random random) throws Exception;
    }

    final void askWritersToEnd() {
        writers.forEach(ClientLoop::askToEnd);
    }

    final void stopWriters() {
        stop(writers);
    }

    final void stopReaders() {
        stop(readers);
    }

    private static void stop(List<ClientLoop> loops) {
        List<ClientLoop> running = List.copyOf(loops);
        loops.clear();
        running.forEach(ClientLoop::askToEnd);
        running.forEach(ClientLoop::close);
    }

    /** Reports a result that differs from the expected one. */
    final void expect(String what, Object actual, Object expected) {
        if (!Objects.equals(actual, expected)) {
            referee.report(Kind.WRONG_RESULT, what + " is " + actual + ", not " + expected);
        }
    }
}
