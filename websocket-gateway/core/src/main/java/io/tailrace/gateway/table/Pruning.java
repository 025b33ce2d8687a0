// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.session.Partitions;
import java.util.Arrays;
import java.util.zip.CRC32;

/**
 * Remembers enough about the versions that a filtered table has forgotten to rule out, in most cases, that one of them
 * hides a new row. The other rows need {@link Checks}.
 *
 * <p>A forgotten version hides a row only if it is at least as new, and in another partition. The latter is impossible if
 * one partitioner explains the places of the row and of all forgotten versions.
 */
final class Pruning {
    private static final int JAVA = 1;
    private static final int LIBRDKAFKA = 2;
    private static final int SARAMA = 4;

    private final int partitions;
    private int partitioners = JAVA | LIBRDKAFKA | SARAMA;
    private long newestForgottenMs = Long.MIN_VALUE;

    Pruning(int partitions) {
        this.partitions = partitions;
    }

    void onForgotten(Version version) {
        partitioners = explaining(version);
        newestForgottenMs = Math.max(newestForgottenMs, version.timestampMs);
    }

    boolean mayHide(Version version) {
        // Records without a key are never forgotten.
        return version.key.length > 0 && version.timestampMs <= newestForgottenMs && explaining(version) == 0;
    }

    /** Returns those of the remaining partitioners that put the version where it is. */
    private int explaining(Version version) {
        byte[] key = Arrays.copyOfRange(version.key, 1, version.key.length);
        int explaining = 0;
        for (int one = JAVA; one <= SARAMA; one <<= 1) {
            if ((partitioners & one) != 0 && hash(one, key) % partitions == version.partition) {
                explaining |= one;
            }
        }
        return explaining;
    }

    private static long hash(int partitioner, byte[] key) {
        return switch (partitioner) {
            case JAVA -> Partitions.OfKey.hash(key);
            case LIBRDKAFKA -> {
                CRC32 crc = new CRC32();
                crc.update(key);
                yield crc.getValue();
            }
            default -> {
                int fnv1a = 0x811c9dc5;
                for (byte next : key) {
                    fnv1a = (fnv1a ^ (next & 0xff)) * 0x01000193;
                }
                yield Math.abs((long) fnv1a);
            }
        };
    }
}
