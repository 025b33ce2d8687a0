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

    /**
     * Returns the first producer id of the range that follows the one containing {@code producerId}. Returns a negative
     * number if there is no further range.
     */
    public static long firstAbove(long producerId) {
        return ((producerId >> BITS) + 1) << BITS;
    }

    /**
     * Returns true if the cluster's producer ids have jumped to a later range since it allocated {@code producerId}.
     * That id must then not be given to a producer, because imported records may use it.
     */
    public static boolean isLeftBehind(long producerId, ClusterImage image) {
        return producerId >> BITS < image.nextProducerId() >> BITS;
    }
}
