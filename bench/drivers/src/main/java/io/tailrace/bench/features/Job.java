// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

/**
 * One way to do a task: a feature through one interface, or its baseline.
 *
 * @param title what the report calls this job when it is a baseline
 * @param isCommand true if a command does most of the work. Its process is new each time, so a long warm-up would not help
 */
record Job(String title, boolean isCommand, Steps steps) {

    /** Prepares the task, does it in {@link Trial#timed}, and checks its result with {@link Trial#expect}. */
    interface Steps {
        void run(Trial trial) throws Exception;
    }

    static Job of(String title, Steps steps) {
        return new Job(title, false, steps);
    }

    static Job command(String title, Steps steps) {
        return new Job(title, true, steps);
    }
}
