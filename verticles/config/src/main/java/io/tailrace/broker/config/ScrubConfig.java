// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.partitions.maintenance.ScrubSettings;
import java.util.List;

/** The settings of the background scan for corrupt segments. */
public record ScrubConfig(boolean isEnabled, ScrubSettings rules) {

    static final Key<Boolean> ENABLE = Key.flag(
            "log.scrub.enable",
            true,
            "Whether the node periodically reads stored segments, to find corrupt records while other replicas can still"
                    + " repair them.");
    static final Key<Long> INTERVAL = Key.number(
            "log.scrub.interval.ms",
            604_800_000,
            1,
            "milliseconds",
            "Pause between two scans of all segments. The first scan begins five minutes after the start, or after this"
                    + " time if it is shorter.");
    static final Key<Long> RATE = Key.number(
            "log.scrub.io.max.bytes.per.second",
            10_485_760,
            1,
            "bytes per second",
            "Maximum read rate of the scan for corruption. A corrupt log is copied again at this rate, too.");

    static final List<Key<?>> KEYS = List.of(ENABLE, INTERVAL, RATE);

    static ScrubConfig from(Settings settings) {
        return new ScrubConfig(settings.get(ENABLE), new ScrubSettings(settings.get(INTERVAL), settings.get(RATE)));
    }
}
