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

    /** Returns true if the broker must be warmed up first. */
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

    /** Runs once, blocking, and returns the measures in a stable order. */
    List<Measure> run(Target target, Progress progress) throws Exception;
}
