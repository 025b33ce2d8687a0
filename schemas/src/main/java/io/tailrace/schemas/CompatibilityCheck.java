// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/**
 * The options and the remaining work limit of one compatibility check, which may compare a schema with many versions.
 * Not thread-safe.
 */
public final class CompatibilityCheck {

    private static final long MAX_STEPS = 10L * SchemaComparison.MAX_STEPS;

    /**
     * Converts the cost of parsing to the steps in which a check's work is limited: one step for this many bytes of
     * estimated heap.
     */
    private static final int BYTES_PER_STEP = 400;

    private final boolean isLenient;
    private final boolean needsProof;
    private long stepsLeft = MAX_STEPS;

    /**
     * @param isLenient whether JSON properties may be added and removed, whatever {@code additionalProperties} says
     * @param needsProof true to accept only changes that provably keep all data readable; false to accept the same
     *     changes as Confluent's registry
     */
    public CompatibilityCheck(boolean isLenient, boolean needsProof) {
        this.isLenient = isLenient;
        this.needsProof = needsProof;
    }

    /**
     * Charges the parsing of a schema version to the check's work limit. The argument is the parser's
     * {@link ParseBudget#usedBytes}.
     */
    public void addParse(long usedBytes) {
        spend(usedBytes / BYTES_PER_STEP);
    }

    /** Charges steps to the check's work limit. Returns false if the limit is exceeded. */
    boolean spend(long steps) {
        stepsLeft -= steps;
        return stepsLeft >= 0;
    }

    boolean isLenient() {
        return isLenient;
    }

    boolean needsProof() {
        return needsProof;
    }
}
