// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.List;

/** A benchmark that runs identically on every broker. It deletes the topics that it creates. */
interface Workload {

    /** Returns a short, stable name, which is part of the names of its measures. */
    String name();

    /** Returns true if the workload starts the broker itself, so none may be running. */
    default boolean startsBroker() {
        return false;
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
     * Returns true if the workload alternates between the targets in many short rounds. Other load on the machine then
     * affects all targets alike, and cancels in their ratios.
     */
    default boolean isPaired() {
        return warmUpRounds() > 0;
    }

    /** Creates the topics and clients that last for all rounds on a target. */
    Session open(Target target) throws Exception;

    /**
     * The state of the workload on one target. In each round, {@link #turn} is called on all sessions before
     * {@link #endRound} is called on any.
     */
    interface Session {

        /** Loads the target, and blocks until it has done all the work. */
        void turn(Progress progress) throws Exception;

        /**
         * Returns the measures of the round in a stable order.
         *
         * @param counts false if the round is discarded, and must not be part of {@link #totals}
         */
        List<Measure> endRound(boolean counts) throws Exception;

        /** Returns the measures over all rounds that count, such as rare delays that a median would hide. */
        default List<Measure> totals() throws Exception {
            return List.of();
        }

        default void close() throws Exception {}
    }

    /** A workload that keeps no topics or clients between rounds. */
    interface OneShot extends Workload {

        /** Runs once, blocking, and returns the measures in a stable order. */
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
