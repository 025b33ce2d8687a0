// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.log.CleanerRules;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef.Type;

/** The log cleaner's settings, for topics with {@code cleanup.policy=compact}. */
public record CleanerConfig(boolean isEnabled, CleanerRules rules) {

    static final Key<Boolean> ENABLE =
            Key.flag("log.cleaner.enable", true, "Whether topics with cleanup.policy=compact are compacted.");
    static final Key<Long> BACKOFF = Key.number(
            "log.cleaner.backoff.ms", 15_000, 0, "milliseconds", "How long compaction pauses when no log needs it.");
    static final Key<Integer> MAP = Key.integer(
            "log.cleaner.dedupe.buffer.size",
            32 << 20,
            1 << 20,
            1 << 30,
            "bytes",
            "Maximum off-heap memory for compaction's key map, at 24 bytes plus 10 % per key. A log with more new keys uses"
                    + " a temporary file of 24 bytes per record.");
    static final Key<Double> RATE = new Key<>(
            "log.cleaner.io.max.bytes.per.second",
            Type.DOUBLE,
            Double.toString(Double.MAX_VALUE),
            "a number of bytes per second, 1 or more",
            "Maximum read rate of compaction. It writes no more than it reads.",
            text -> {
                double value = Double.parseDouble(text);
                Key.require(value >= 1);
                return value;
            });

    static final List<Key<?>> KEYS = List.of(ENABLE, BACKOFF, MAP, RATE);

    static CleanerConfig from(Settings settings) {
        return new CleanerConfig(
                settings.get(ENABLE), new CleanerRules(settings.get(BACKOFF), settings.get(MAP), settings.get(RATE)));
    }
}
