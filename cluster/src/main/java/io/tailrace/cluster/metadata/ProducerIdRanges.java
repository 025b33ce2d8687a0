// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * Divides producer ids into ranges that are too large for any cluster to use up. A cluster that imports another's
 * records jumps to a later range, so that the two never share an id, even while the other keeps allocating.
 */
public final class ProducerIdRanges {
    private static final int BITS = 40;

    private ProducerIdRanges() {}

    /** Returns the first id of the range after that of {@code producerId}; negative if there is no such range. */
    public static long firstAbove(long producerId) {
        return ((producerId >> BITS) + 1) << BITS;
    }

    /**
     * Returns true if the cluster has moved to a later range since it allocated {@code producerId}, which then must not
     * be handed out.
     */
    public static boolean isLeftBehind(long producerId, ClusterImage image) {
        return producerId >> BITS < image.nextProducerId() >> BITS;
    }
}
