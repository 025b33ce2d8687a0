// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

/**
 * Declares {@link #compression} without naming the enum of kafka-clients, whose package differs between versions.
 * Reflection loads every class in a method's signature. {@link ClientOptions} therefore names the enum only as a type
 * argument, which is erased, and works with versions that lack it.
 */
abstract sealed class KafkasCompression<T extends Enum<T>> permits ClientOptions {

    /** Returns a constant of {@code T}. The type is {@code Object}, because the verifier would load a narrower type. */
    abstract Object kafkaCompressionType();

    /** Returns the compression of produced batches, as the {@code CompressionType} of kafka-clients 4.4. */
    @SuppressWarnings("unchecked") // ClientOptions returns a constant of its T
    public T compression() {
        return (T) kafkaCompressionType();
    }
}
