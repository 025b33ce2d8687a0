// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.Map;

/**
 * A workload in which standard Kafka producers write at a fixed rate with {@code acks=all}, and each consumer reads
 * every record. All targets get the same records at the same times, so their costs and latencies are comparable.
 *
 * @param name the prefix of the measures' names
 * @param replicas the replication factor, or {@link #ALL_NODES}
 * @param topic the topic's settings
 * @param backlogMb the size of the {@link Backlog} that another consumer replays meanwhile, in MB; 0 for none
 */
record SteadyWorkload(String name, Load load, Pace pace, int replicas, Map<String, String> topic, int backlogMb)
        implements Workload {

    /** The value of {@code replicas} that selects one replica on each node, up to three. */
    static final int ALL_NODES = 0;

    /**
     * The number of clients and partitions in the workload, and the shape of its records.
     *
     * @param keyed true if records have random keys, which spread them over all partitions; otherwise a producer fills
     *     one partition's batch at a time
     */
    record Load(int producers, int consumers, int partitions, int recordBytes, boolean keyed, int lingerMs) {}

    /**
     * The rate and the duration of the load. In each round, each broker gets the load for one period, called its turn.
     *
     * @param ratePerS the records per second of all producers together
     * @param leadInS the seconds at the start of each turn in which latencies are not recorded
     * @param seconds the remaining, measured seconds of a turn
     */
    record Pace(double ratePerS, int leadInS, int seconds, int rounds, int warmUpRounds) {

        /**
         * Returns the settings for 30 warm-up and 40 measured rounds at the given rate. Each broker is loaded for only
         * one second per round, so the brokers alternate quickly.
         */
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
