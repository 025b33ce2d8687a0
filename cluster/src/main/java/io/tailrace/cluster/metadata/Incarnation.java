// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Builds the incarnation id, which identifies one run of a node's process. The first 64 bits are a hash of the data
 * directory's id, and the other 64 are random.
 *
 * <p>A process holds the lock on its directory while it runs. So if two incarnations have the same directory, the
 * earlier process must have ended.
 */
public final class Incarnation {

    private Incarnation() {}

    /**
     * @param directoryId the id of the directory that the process has locked
     * @param drawn a random number
     */
    public static Uuid of(String directoryId, long drawn) {
        long directory = UUID.nameUUIDFromBytes(directoryId.getBytes(StandardCharsets.UTF_8))
                .getMostSignificantBits();
        return new Uuid(directory, drawn);
    }

    /**
     * Returns true if both processes used the same directory. Returns false for older releases, whose ids are fully
     * random.
     */
    public static boolean haveSameDirectory(Uuid one, Uuid other) {
        return one.getMostSignificantBits() == other.getMostSignificantBits();
    }
}
