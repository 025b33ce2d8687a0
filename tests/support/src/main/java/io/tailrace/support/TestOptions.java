// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.util.stream.LongStream;

/**
 * The system properties that choose the size, the seeds and the earlier release of any test. {@code .ci/weekly} finds
 * the suites that it runs by their calls of this class, so do not import its members statically.
 */
public final class TestOptions {

    /** For {@code @EnabledIf} on a test that has only a full size. */
    public static final String IS_FULL = "io.tailrace.support.TestOptions#isFull";

    /** For {@code @EnabledIf} on a test that needs the earlier release. */
    public static final String HAS_EARLIER = "io.tailrace.support.TestOptions#hasEarlier";

    private static final String SEED = "tailrace.seed";

    private TestOptions() {}

    public static boolean isFull() {
        return Boolean.getBoolean("tailrace.full");
    }

    public static int size(int quick, int full) {
        return isFull() ? full : quick;
    }

    /** Returns the first or only seed, which is 1 by default. */
    public static int seed() {
        return seed(1);
    }

    public static int seed(int byDefault) {
        return number(SEED, byDefault);
    }

    /** Returns the chosen seed, or another one in each run. */
    public static int seedOrRandom() {
        return seed(Math.floorMod(System.nanoTime(), 1_000_000));
    }

    /** Returns the number of seeds. A seed that was chosen without a number runs alone. */
    public static int seedCount(int byDefault) {
        return number("tailrace.seeds", System.getProperty(SEED) == null ? byDefault : 1);
    }

    public static LongStream seeds(int defaultCount) {
        return seeds(1, defaultCount);
    }

    public static LongStream seeds(int defaultFirst, int defaultCount) {
        long first = seed(defaultFirst);
        return LongStream.range(first, first + seedCount(defaultCount));
    }

    public static boolean hasEarlier() {
        return !upgradedJar().isEmpty();
    }

    /**
     * Returns the jar for a test that needs the earlier release. {@code .ci/run} names it in a property of its own, so
     * that the tests with an optional {@link #earlier} release still run without one.
     */
    public static String upgradedJar() {
        return System.getProperty("tailrace.earlier", System.getProperty("tailrace.last.release", ""));
    }

    /** Returns the path of the earlier release's jar, or an empty string. */
    public static String earlier() {
        return System.getProperty("tailrace.earlier", "");
    }

    /** Unlike {@link Integer#getInteger}, this rejects a typing error, which would run the default instead. */
    private static int number(String property, int byDefault) {
        String value = System.getProperty(property);
        try {
            return value == null ? byDefault : Integer.parseInt(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(property + " must be a 32-bit integer, not " + value, e);
        }
    }
}
