// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.Map;

/**
 * Stock producers write at a fixed rate with {@code acks=all}, and each consumer reads every record. All targets get the
 * same records at the same times, so their costs and latencies are comparable.
 *
 * @param name the prefix of the measures' names
 * @param replicas the replication factor, or {@link #ALL_NODES}
 * @param topic the topic's settings
 * @param backlogMb the size of the {@link Backlog} that another consumer replays meanwhile, or 0
 */
record SteadyWorkload(String name, Load load, Pace pace, int replicas, Map<String, String> topic, int backlogMb)
        implements Workload {

    /** The value of {@code replicas} that selects one replica on each node, up to three. */
    static final int ALL_NODES = 0;

    /**
     * The clients and their records.
     *
     * @param keyed true if records have random keys, which scatter them; otherwise a producer fills one batch at a time
     */
    record Load(int producers, int consumers, int partitions, int recordBytes, boolean keyed, int lingerMs) {}

    /**
     * The rate and the duration of the load. A turn is the time for which one target is loaded in a round.
     *
     * @param ratePerS the records per second of all producers together
     * @param leadInS the seconds at the start of each turn whose latencies do not count
     * @param seconds the seconds of a turn after that
     */
    record Pace(double ratePerS, int leadInS, int seconds, int rounds, int warmUpRounds) {

        /** Returns a pace of many one-second rounds, in which the targets alternate quickly. */
        static Pace paired(double ratePerS) {
            return new Pace(Math.max(1, ratePerS), 0, 1, 40, 30);
        }

        long recordsPerTurn() {
            return (long) (ratePerS * (leadInS + seconds));
        }
    }

    @Override
    public int nodes() {
        return Math.max(1, replicas);
    }

    @Override
    public int rounds() {
        return pace.rounds();
    }

    @Override
    public int warmUpRounds() {
        return pace.warmUpRounds();
    }

    @Override
    public boolean canRunOn(Target target) {
        return backlogMb == 0 || Backlog.canEvict(target);
    }

    @Override
    public Session open(Target target) throws Exception {
        return new SteadySession(this, target);
    }
}
