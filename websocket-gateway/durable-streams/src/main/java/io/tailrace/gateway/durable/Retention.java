// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.log.LogConfig;
import io.tailrace.log.LogConfig.Superseding;
import io.tailrace.protocol.durable.StreamSettings;
import java.util.ArrayList;
import java.util.List;

/** Tells how the configuration of a topic affects the messages of its streams. */
final class Retention {

    private Retention() {}

    static boolean freesEndedStreams(LogConfig topic) {
        return topic.compaction().superseding() == Superseding.TOMBSTONES;
    }

    static boolean keepsOnlyLastMessage(LogConfig topic) {
        return topic.compaction().compacts() && !freesEndedStreams(topic);
    }

    /** Returns the configs that can remove messages of a living stream, each as {@code key=value}. */
    static List<String> limits(LogConfig topic) {
        List<String> limits = new ArrayList<>();
        if (hasTimeLimit(topic)) {
            limits.add("retention.ms=" + topic.retention().retentionMs());
        }
        if (topic.retention().deletes() && topic.retention().retentionBytes() >= 0) {
            limits.add("retention.bytes=" + topic.retention().retentionBytes());
        }
        if (keepsOnlyLastMessage(topic)) {
            limits.add("cleanup.policy=compact");
        }
        return limits;
    }

    /** Returns true if retention would remove an idle stream before the lifetime that its creator asks for has ended. */
    static boolean cutsShort(LogConfig topic, StreamSettings stream, long wallMs) {
        long retentionMs = topic.retention().retentionMs();
        return hasTimeLimit(topic)
                && (stream.ttlSeconds() > retentionMs / 1000 || stream.expiresAtMs() - wallMs > retentionMs);
    }

    private static boolean hasTimeLimit(LogConfig topic) {
        return topic.retention().deletes() && topic.retention().retentionMs() >= 0;
    }
}
