// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.apache.kafka.common.record.internal.CompressionType;

/** The codec that a producer uses for its batches. Consumers read all of them. */
public enum Compression {
    NONE(CompressionType.NONE),
    GZIP(CompressionType.GZIP),
    SNAPPY(CompressionType.SNAPPY),
    LZ4(CompressionType.LZ4),
    ZSTD(CompressionType.ZSTD);

    private final CompressionType type;

    Compression(CompressionType type) {
        this.type = type;
    }

    org.apache.kafka.common.compress.Compression codec() {
        return org.apache.kafka.common.compress.Compression.of(type).build();
    }
}
