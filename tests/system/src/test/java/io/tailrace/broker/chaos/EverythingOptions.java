// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.support.TestOptions;
import java.util.concurrent.TimeUnit;

/**
 * The options of {@code bin/chaos everything}.
 *
 * @param seconds the time in which new faults begin
 * @param times the minimum number of faults, so that a repetition on a slower machine meets the same ones
 * @param faults the names of the faults to choose from, with commas; empty for all
 * @param earlier the jar or archive of the release that the nodes start with; empty for this build
 * @param rate the records a second of the idempotent producer
 */
record EverythingOptions(long seed, long seconds, int times, String faults, String earlier, boolean soak, int rate) {

    private static final int DEFAULT_RATE = 5;

    static EverythingOptions fromProperties() {
        boolean soak = Boolean.getBoolean("tailrace.chaos.soak");
        return new EverythingOptions(
                TestOptions.seed(),
                Long.getLong("tailrace.chaos.seconds", soak ? 3_600 : 45),
                Integer.getInteger("tailrace.chaos.times", 1),
                System.getProperty("tailrace.chaos.faults", ""),
                TestOptions.earlier(),
                soak,
                Integer.getInteger("tailrace.chaos.rate", DEFAULT_RATE));
    }

    /** Only a soak lets records expire. Its disks and buckets are then full long before the compared samples begin. */
    long retentionMs() {
        return soak ? Math.clamp(seconds * 1_000 / 12, 30_000, 300_000) : TimeUnit.DAYS.toMillis(7);
    }

    /** Returns the command that repeats a run which has begun this many faults. */
    String command(int begun) {
        return "bin/chaos everything --seed " + seed + " --seconds " + seconds + " --times " + begun
                + (faults.isEmpty() ? "" : " --faults " + faults)
                + (earlier.isEmpty() ? "" : " --earlier '" + earlier.replace("'", "'\\''") + "'")
                + (soak ? " --soak true" : "")
                + (rate == DEFAULT_RATE ? "" : " --rate " + rate);
    }
}
