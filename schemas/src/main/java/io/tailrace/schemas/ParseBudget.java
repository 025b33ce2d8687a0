// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/**
 * Limits the heap for parsing one schema with its references. Parsers add an estimate before they allocate, because a megabyte of text can
 * become hundreds of megabytes of objects.
 */
public final class ParseBudget {

    private static final long LARGE_BYTES = 2 << 20;

    private final long maxBytes;
    private final Runnable onLarge;
    private long usedBytes;

    /** @param onLarge runs once, on the parsing thread, before the schema takes more than two megabytes; it may block */
    public ParseBudget(long maxBytes, Runnable onLarge) {
        this.maxBytes = maxBytes;
        this.onLarge = onLarge;
    }

    static ParseBudget unlimited() {
        return new ParseBudget(Long.MAX_VALUE, () -> {});
    }

    /** Returns the estimated peak heap use so far. */
    public long usedBytes() {
        return usedBytes;
    }

    public boolean isLarge() {
        return usedBytes > LARGE_BYTES;
    }

    void spend(long bytes) {
        if (bytes > maxBytes - usedBytes) {
            throw new SchemaTooLargeException("parsing the schema and its references needs more than "
                    + (maxBytes >> 20) + " MiB; split the schema, or give the nodes a larger heap");
        }
        boolean wasLarge = isLarge();
        usedBytes += bytes;
        if (isLarge() && !wasLarge) {
            onLarge.run();
        }
    }

    /** Estimates the heap that Jackson's tree of this JSON text takes. */
    static long ofJson(String text) {
        return text.chars()
                .mapToLong(c -> switch (c) {
                    case '[', ':' -> 108;
                    case '{' -> 84;
                    case ',', '"' -> 28;
                    default -> 4;
                })
                .sum();
    }

    /**
     * Estimates the heap that parsing a {@code .proto} file with Wire and protobuf-java takes. The fully qualified
     * names are not included.
     */
    static long ofProto(String text) {
        return text.chars()
                .mapToLong(c -> switch (c) {
                    case '<' -> 1_500;
                    case ';', '{' -> 500;
                    case '=', ',', ':', '[' -> 150;
                    default -> 6;
                })
                .sum();
    }
}
