// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.epoch;

/**
 * A leader epoch, and the offset at which its records begin.
 *
 * @param epoch at least 0
 * @param startOffset at least 0
 */
public record EpochStart(int epoch, long startOffset) {

    public EpochStart {
        if (epoch < 0 || startOffset < 0) {
            throw new IllegalArgumentException("epoch " + epoch + " at offset " + startOffset + " is negative");
        }
    }
}
