// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/** The rules and the remaining work of one check, which may compare a schema with many versions. Not thread-safe. */
public final class CompatibilityCheck {

    private static final long MAX_STEPS = 10L * SchemaComparison.MAX_STEPS;

    /** Parsing this many bytes of a {@link ParseBudget} takes about as long as a step. */
    private static final int BYTES_PER_STEP = 400;

    private final boolean isLenient;
    private final boolean needsProof;
    private long stepsLeft = MAX_STEPS;

    /**
     * @param isLenient whether JSON properties may be added and removed, whatever {@code additionalProperties} says
     * @param needsProof true to accept only changes that provably keep all data readable; false for the verdicts of Confluent's registry
     */
    public CompatibilityCheck(boolean isLenient, boolean needsProof) {
        this.isLenient = isLenient;
        this.needsProof = needsProof;
    }

    /** Counts the work of parsing a version, by its {@link ParseBudget#usedBytes}. */
    public void addParse(long usedBytes) {
        spend(usedBytes / BYTES_PER_STEP);
    }

    /** Returns false if the check has reached its limit. */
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
