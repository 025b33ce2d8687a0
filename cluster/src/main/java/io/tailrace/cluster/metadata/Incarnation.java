// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Identifies one start of a node's process. Its first half stands for the data directory; its second half is random for each
 * start.
 *
 * <p>A process holds the lock on its directory while it lives. So of two starts from one directory the earlier has ended.
 */
public final class Incarnation {

    private Incarnation() {}

    /**
     * @param directoryId of the directory that the process has locked
     * @param drawn at random
     */
    public static Uuid of(String directoryId, long drawn) {
        long directory = UUID.nameUUIDFromBytes(directoryId.getBytes(StandardCharsets.UTF_8))
                .getMostSignificantBits();
        return new Uuid(directory, drawn);
    }

    /** Whether both are starts from one directory. Those of releases that draw all of the name are not. */
    public static boolean areOfOneDirectory(Uuid one, Uuid other) {
        return one.getMostSignificantBits() == other.getMostSignificantBits();
    }
}
