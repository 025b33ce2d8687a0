// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * Limits on the size of one request frame and on the work of parsing it.
 *
 * <p>The size alone does not bound the work: kafka-clients turns an array element of two bytes into an object of a
 * hundred, so a frame of 100 MiB could need gigabytes of heap. Every object that the generated readers create takes at
 * least one primitive read from the frame, so the number of reads bounds the objects.
 *
 * @param frameBytes the maximum size of a frame, without its length field
 * @param readCount the maximum number of primitive reads (integers, strings, byte ranges, tags) for one frame
 */
public record FrameLimits(int frameBytes, int readCount) {

    /** The default of Kafka's {@code socket.request.max.bytes}. */
    private static final int KAFKA_FRAME_BYTES = 100 * 1024 * 1024;

    /**
     * Only three small APIs are served before authentication. Kafka's clients stay below 64 KiB, even with Kerberos
     * tickets.
     */
    private static final int UNAUTHENTICATED_FRAME_BYTES = 512 * 1024;

    /** A fetch of 100,000 partitions takes about 900,000 reads, and no client sends a larger request. */
    private static final int MAX_READS = 1_000_000;

    private static final int UNAUTHENTICATED_READS = 10_000;

    public FrameLimits {
        if (frameBytes < 1 || readCount < 1) {
            throw new IllegalArgumentException("limits must be positive: " + frameBytes + ", " + readCount);
        }
    }

    /** Returns the limits for a client that has not logged in. */
    public static FrameLimits beforeAuthentication() {
        return new FrameLimits(UNAUTHENTICATED_FRAME_BYTES, UNAUTHENTICATED_READS);
    }

    /** Returns the limits for a client that has logged in. */
    public static FrameLimits afterAuthentication() {
        return new FrameLimits(KAFKA_FRAME_BYTES, MAX_READS);
    }
}
