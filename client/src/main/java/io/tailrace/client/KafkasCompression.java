// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

/**
 * A superclass that declares {@link #compression} for {@link ClientOptions}, with a type parameter in place of Kafka's
 * {@code CompressionType}. That enum's package differs between versions of kafka-clients, and reflection loads every
 * class in a method's signature. A type argument is erased, so {@code ClientOptions} also works with versions that have
 * the enum elsewhere.
 */
abstract sealed class KafkasCompression<T extends Enum<T>> permits ClientOptions {

    /**
     * Returns the compression as a constant of {@code T}. The return type is {@code Object}, because the JVM's verifier
     * would load a narrower type.
     */
    abstract Object kafkaCompressionType();

    /** Returns the compression of produced batches, as the {@code CompressionType} of kafka-clients 4.4. */
    @SuppressWarnings("unchecked") // ClientOptions returns a constant of its T
    public T compression() {
        return (T) kafkaCompressionType();
    }
}
