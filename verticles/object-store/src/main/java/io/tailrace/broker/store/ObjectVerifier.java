// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/**
 * Reads encrypted objects back at a limited rate, which authenticates each of their frames. That does not detect
 * truncation, so the caller supplies the expected length, or a decoder that detects a missing end.
 */
public record ObjectVerifier(ObjectStore store, StoreKey key, Throttle throttle) {

    /** Each object is charged at least this size, which limits the rate of requests for small objects. */
    private static final int MIN_CHARGED_BYTES = 64 << 10;

    private static final int CHUNK_BYTES = 1 << 20;

    /** Blocks the reader to keep its rate. */
    @FunctionalInterface
    public interface Throttle {

        void onRead(long bytes) throws IOException;
    }

    /**
     * Reads a whole object.
     *
     * @param decoder wraps the decrypted content, and fails if it is malformed
     * @param minBytes the minimum length of the decoded content
     * @throws DamagedObjectException if the object is missing, changed or too short
     */
    public void verify(String name, UnaryOperator<InputStream> decoder, long minBytes) throws IOException {
        throttle.onRead(MIN_CHARGED_BYTES);
        long total = 0;
        try (InputStream in = decoder.apply(new DecryptedRange(store, key, name, 0, Integer.MAX_VALUE))) {
            byte[] buffer = new byte[DecryptedRange.FRAME_CONTENT_BYTES];
            long charged = MIN_CHARGED_BYTES;
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                total += count;
                if (total - charged >= CHUNK_BYTES) {
                    throttle.onRead(total - charged);
                    charged = total;
                }
            }
            throttle.onRead(Math.max(0, total - charged));
        } catch (EOFException truncated) {
            throw DamagedObjectException.incomplete(name);
        }
        if (total < minBytes) {
            throw DamagedObjectException.incomplete(name);
        }
    }
}
