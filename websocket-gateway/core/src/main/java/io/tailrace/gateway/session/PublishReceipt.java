// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * A publish session's progress in one partition, as a text. The client presents it to another node, or to this one after a restart. It grants
 * no rights and is not signed: a forged receipt only disturbs the sequence numbers of the client's own producer.
 *
 * <p>The text is Base64 (URL alphabet, no padding) of the topic id, the partition, and the sequence of the last acknowledged record, in
 * network byte order.
 *
 * @param sequence starts at 0, and wraps to 0 after {@link Integer#MAX_VALUE}
 */
public record PublishReceipt(Uuid topicId, int partition, int sequence) {

    private static final int BYTES = 24;

    public String text() {
        byte[] bytes = ByteBuffer.allocate(BYTES)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .putInt(partition)
                .putInt(sequence)
                .array();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Parses a receipt; empty if the text is not one. */
    public static Optional<PublishReceipt> parse(String text) {
        byte[] decoded;
        try {
            decoded = Base64.getUrlDecoder().decode(text);
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
        if (decoded.length != BYTES) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(decoded);
        PublishReceipt receipt =
                new PublishReceipt(new Uuid(bytes.getLong(), bytes.getLong()), bytes.getInt(), bytes.getInt());
        return receipt.partition < 0 || receipt.sequence < 0 ? Optional.empty() : Optional.of(receipt);
    }

    /** Returns the sequence number of the record after the last acknowledged one. */
    int next() {
        return after(sequence, 1);
    }

    /** Adds to a sequence number, which wraps to 0 after 2^31 - 1. */
    public static int after(int sequence, int count) {
        return sequence + count & Integer.MAX_VALUE;
    }
}
