// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;

/** A position in a dead letter topic. If a record that waits for its letter already has one, that lies at or after it. */
public record LetterMark(Uuid topicId, int partition, long offset) {
    static final int BYTES = 3 * Long.BYTES + Integer.BYTES;

    static LetterMark decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new LetterMark(new Uuid(in.getLong(), in.getLong()), in.getInt(), in.getLong());
    }

    byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .putInt(partition)
                .putLong(offset)
                .array();
    }
}
