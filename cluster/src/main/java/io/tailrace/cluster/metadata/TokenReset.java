// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Map;

/** Ends all tokens for browsers when a restore or recovery may have lost revocations, or even their topic. */
public final class TokenReset {

    /** The settings of a node that cannot exist, which earlier releases read and ignore. */
    private static final ConfigTarget TOKENS = new ConfigTarget(ConfigTarget.Kind.BROKER, "tokens");

    private static final String KEY = "reset.ms";

    private TokenReset() {}

    /** Returns the time of the last reset, or 0 if there was none. */
    public static long timeMs(ClusterImage image) {
        return Long.parseLong(image.configs(TOKENS).getOrDefault(KEY, "0"));
    }

    /** Returns the record of a new reset. Its time differs from that of the last one, whatever the clock says. */
    public static MetadataRecord after(ClusterImage image, long nowMs) {
        long atMs = nowMs == timeMs(image) ? nowMs + 1 : nowMs;
        return new MetadataRecord.ConfigChanged(TOKENS, Map.of(KEY, Long.toString(atMs)), List.of());
    }
}
