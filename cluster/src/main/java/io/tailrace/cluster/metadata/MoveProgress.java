// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * The progress of the automatic reassignments that move replicas onto joining nodes and off leaving or lost ones.
 *
 * @param replicas the number of replicas that still have to move
 * @param bytes the bytes to copy, as far as the controller knows the sizes
 * @param secondsLeft estimated from the rate of the last two minutes; -1 if unknown
 * @param missingBytes the additional disk space that would be needed for all moves to fit; 0 if they fit
 * @param slowCopies the number of new replicas that copy more slowly than producers write
 */
public record MoveProgress(long replicas, long bytes, long secondsLeft, long missingBytes, int slowCopies) {}
