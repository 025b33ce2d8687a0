// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.netty.util.internal.PlatformDependent;
import io.tailrace.broker.partitions.maintenance.CleanerSettings;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef.Type;

/** The log cleaner's settings, for topics with {@code cleanup.policy=compact}. */
public record CleanerConfig(boolean isEnabled, CleanerSettings rules) {

    static final Key<Boolean> ENABLE =
            Key.flag("log.cleaner.enable", true, "Whether topics with cleanup.policy=compact are compacted.");
    static final Key<Long> BACKOFF = Key.number(
            "log.cleaner.backoff.ms", 15_000, 0, "milliseconds", "How long compaction pauses when no log needs it.");
    static final Key<Long> MAP = Key.number(
            "log.cleaner.dedupe.buffer.size",
            32 << 20,
            1 << 20,
            "bytes",
            "Maximum off-heap memory for compaction's key map, at 24 bytes plus 10 % per key. A log with more new keys uses"
                    + " a temporary file of 24 bytes per record. The map gets at most 1 GiB, and half of the direct memory.");
    static final Key<Double> RATE = new Key<>(
            "log.cleaner.io.max.bytes.per.second",
            Type.DOUBLE,
            Double.toString(Double.MAX_VALUE),
            "a number of bytes per second, 1 or more",
            "Maximum read rate of compaction. It writes no more than it reads.",
            text -> {
                double value = Double.parseDouble(text);
                if (!(value >= 1)) {
                    throw new Key.OutOfRangeException(value > 0 ? 1 : Double.MAX_VALUE);
                }
                return value;
            });

    static final List<Key<?>> KEYS = List.of(ENABLE, BACKOFF, MAP, RATE);

    static CleanerConfig from(Settings settings) {
        return new CleanerConfig(
                settings.get(ENABLE),
                new CleanerSettings(settings.get(BACKOFF), mapBytes(settings), settings.get(RATE)));
    }

    /** Kafka keeps this map on a heap of many gigabytes, so its files may ask for more than the node has. */
    private static int mapBytes(Settings settings) {
        long wanted = settings.get(MAP);
        long usual = Long.parseLong(MAP.fallback());
        long max = wanted <= usual ? usual : Math.clamp(PlatformDependent.maxDirectMemory() / 2, usual, 1L << 30);
        if (wanted > max) {
            settings.warning(
                    MAP.name() + " = " + wanted + " is above 1 GiB or half of the direct memory; using " + max);
        }
        return (int) Math.min(wanted, max);
    }
}
