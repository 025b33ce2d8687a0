// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.List;

/** A benchmark that runs identically on every broker. It deletes the topics that it creates. */
interface Workload {

    /** Returns the workload's short, stable name, which is also part of the names of its measures. */
    String name();

    /** Returns true if the workload starts the broker itself, so the broker must not be running before. */
    default boolean startsBroker() {
        return false;
    }

    /** Returns true if the target has the start commands that the workload needs. */
    default boolean canStart(Target target) {
        return !startsBroker() || target.startCommand().isPresent();
    }

    /** Returns true if the broker must be warmed up first, by {@link Suite#warmUp}. */
    default boolean wantsWarmBroker() {
        return !startsBroker();
    }

    /** Returns the number of brokers that the workload needs. */
    default int nodes() {
        return 1;
    }

    /** Returns true if the broker supports the feature under test. */
    default boolean canRunOn(Target target) throws Exception {
        return true;
    }

    /** Returns the default number of measured rounds. */
    default int rounds() {
        return 3;
    }

    /** Returns the default number of unmeasured rounds before the measured ones. */
    default int warmUpRounds() {
        return 0;
    }

    /**
     * Returns true if this is a paired workload: one that alternates between the brokers in many short rounds. Other
     * load on the machine then affects all brokers alike, and does not distort their ratios.
     */
    default boolean isPaired() {
        return warmUpRounds() > 0;
    }

    /** Returns true if, by default, a round is repeated when other processes were busy. */
    default boolean needsIdleMachine() {
        return !isPaired();
    }

    /** Prepares the workload on one broker, by creating the topics and clients that all rounds use. */
    Session open(Target target) throws Exception;

    /**
     * The workload's topics, clients and results for one broker. In each round, {@link #turn} is called on the sessions
     * of all brokers before {@link #endRound} is called on any.
     */
    interface Session {

        /** Applies one round's load to the broker, and blocks until the broker has processed all of it. */
        void turn(Progress progress) throws Exception;

        /**
         * Returns the measures of the round in a stable order.
         *
         * @param counts false if the round is discarded, and must not be part of {@link #totals}
         */
        List<Measure> endRound(boolean counts) throws Exception;

        /**
         * Returns the measures over all rounds that were not discarded, such as tail latencies that a median of the
         * rounds would hide.
         */
        default List<Measure> totals() throws Exception {
            return List.of();
        }

        default void close() throws Exception {}
    }

    /** A workload that sets up everything anew in each round, and keeps no topics or clients between rounds. */
    interface OneShot extends Workload {

        /** Runs the workload once, blocks until it has finished, and returns its measures in a stable order. */
        List<Measure> run(Target target, Progress progress) throws Exception;

        @Override
        default Session open(Target target) {
            return new Session() {
                private List<Measure> measures = List.of();

                @Override
                public void turn(Progress progress) throws Exception {
                    measures = run(target, progress);
                }

                @Override
                public List<Measure> endRound(boolean counts) {
                    return measures;
                }
            };
        }
    }
}
