// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The content of Kafka's {@code partition.metadata}, which holds the directory's topic id (KIP-516).
 *
 * <pre>
 * version: 0
 * topic_id: &lt;22 characters, URL-safe Base64&gt;
 * </pre>
 */
public final class PartitionMetadata {

    public static final String FILE = "partition.metadata";

    private static final String VERSION = "version: 0";
    private static final String TOPIC_ID = "topic_id: ";
    private static final int MAX_CHANGED_BITS = 8;

    private PartitionMetadata() {}

    public static byte[] encode(Uuid topicId) {
        return (VERSION + "\n" + TOPIC_ID + topicId + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the topic id, or empty if the content is torn or of another version. */
    public static Optional<Uuid> decode(byte[] content) {
        String[] lines = new String(content, StandardCharsets.UTF_8).split("\n", -1);
        if (lines.length < 3 || !lines[0].trim().equals(VERSION) || !lines[1].startsWith(TOPIC_ID)) {
            return Optional.empty();
        }
        try {
            Uuid id = Uuid.fromString(lines[1].substring(TOPIC_ID.length()).trim());
            return Uuid.ZERO_UUID.equals(id) ? Optional.empty() : Optional.of(id);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns true if the content differs in a few bits from that for this id. The file has no checksum, but the random id
     * of another topic is never so close.
     */
    public static boolean hasChangedBits(byte[] content, Uuid topicId) {
        BitSet difference = BitSet.valueOf(content);
        difference.xor(BitSet.valueOf(encode(topicId)));
        return !difference.isEmpty() && difference.cardinality() <= MAX_CHANGED_BITS;
    }
}
