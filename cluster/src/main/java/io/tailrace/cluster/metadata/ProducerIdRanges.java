// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * Producer ids come in ranges that no cluster uses up. A cluster that takes over records of another one jumps to a later range, so that the two never share
 * an id, also while the other one hands out more.
 */
public final class ProducerIdRanges {
    private static final int BITS = 40;

    private ProducerIdRanges() {}

    /** The first id of the range after that of {@code producerId}; negative if there is no such range. */
    public static long firstAbove(long producerId) {
        return ((producerId >> BITS) + 1) << BITS;
    }

    /** Whether the cluster has jumped since it allocated {@code producerId}, which then must not be handed out. */
    public static boolean isLeftBehind(long producerId, ClusterImage image) {
        return producerId >> BITS < image.nextProducerId() >> BITS;
    }
}
