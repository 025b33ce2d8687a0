// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * Divides producer ids into ranges that are too large for any cluster to exhaust. A cluster that imports records from
 * another cluster jumps to a later range. So the two never allocate the same id, even while the other one keeps
 * running.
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
