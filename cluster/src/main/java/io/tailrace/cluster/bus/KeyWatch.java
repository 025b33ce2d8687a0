// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Makes the tombstones in an append to a scheduling topic conditional, so that none deletes a newer record of its key.
 *
 * @param deleted the keys of the tombstones. The shard returns {@link #CHANGED} if a client has written one at or after
 *     {@code readOffset}, and {@link #UNWATCHED} if the previous append did not name it in {@code next}
 * @param readOffset the sender has read the log below this offset, which lies after its previous append
 * @param next the keys that the shard watches after this append
 */
public record KeyWatch(List<ByteBuffer> deleted, long readOffset, List<ByteBuffer> next) {
    public static final Errors CHANGED = Errors.OFFSET_NOT_AVAILABLE;
    public static final Errors UNWATCHED = Errors.INVALID_REQUEST;
}
