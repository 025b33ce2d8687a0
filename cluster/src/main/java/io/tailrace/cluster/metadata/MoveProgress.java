// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * The remaining work of moving replicas onto joining nodes and off leaving or lost ones.
 *
 * @param replicas the number of replicas that still have to move
 * @param bytes the bytes to copy, as far as the controller knows the sizes
 * @param secondsLeft estimated from the rate of the last two minutes; -1 if unknown
 * @param missingBytes the free space that is lacking for some moves; 0 if all fit
 * @param slowCopies the number of copies that do not catch up with the producers
 */
public record MoveProgress(long replicas, long bytes, long secondsLeft, long missingBytes, int slowCopies) {}
