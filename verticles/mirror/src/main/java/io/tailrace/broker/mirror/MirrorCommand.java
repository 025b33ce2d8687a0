// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.protocol.mirror.MirrorProtocol;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A command of {@code tailrace mirror}. On the wire it is a name with string arguments; see {@link MirrorProtocol}. */
sealed interface MirrorCommand {
    long DEFAULT_QUIET_MS = 1_000;
    long MAX_QUIET_MS = 15_000;

    record Start(MirrorSettings settings) implements MirrorCommand {}

    /** @param topics the topics to switch; empty for all */
    record Switch(Set<String> topics, boolean isForced, boolean isDryRun, long quietMs) implements MirrorCommand {}

    record Truncate(Set<String> topics) implements MirrorCommand {}

    /** @param sourceEnds the sum of the end offsets at the source, by topic */
    record Back(Map<String, Long> sourceEnds) implements MirrorCommand {}

    record Stop(boolean deletesCopies) implements MirrorCommand {}

    /**
     * Parses a command, or throws a {@link MirrorException} that names the invalid input. Unknown arguments are
     * ignored.
     */
    static MirrorCommand parse(String name, Map<String, String> arguments, boolean isDryRun) {
        if (isDryRun && !name.equals(MirrorProtocol.SWITCH)) {
            throw new MirrorException("Only the switch has a dry run.");
        }
        Map<String, String> topics = new TreeMap<>();
        arguments.forEach((key, value) -> {
            if (key.startsWith(MirrorProtocol.TOPIC)) {
                topics.put(key.substring(MirrorProtocol.TOPIC.length()), value);
            }
        });
        return switch (name) {
            case MirrorProtocol.START -> new Start(MirrorSettings.parse(arguments));
            case MirrorProtocol.SWITCH -> {
                boolean isForced = arguments.containsKey(MirrorProtocol.FORCE);
                yield new Switch(topics.keySet(), isForced, isDryRun, isForced ? 0 : quietMs(arguments));
            }
            case MirrorProtocol.TRUNCATE -> new Truncate(topics.keySet());
            case MirrorProtocol.BACK -> new Back(offsets(topics));
            case MirrorProtocol.STOP -> new Stop(arguments.containsKey(MirrorProtocol.DELETE));
            default -> throw new MirrorException("This release has no such command for mirrors.");
        };
    }

    private static long quietMs(Map<String, String> arguments) {
        String text = arguments.getOrDefault(MirrorProtocol.QUIET_MS, Long.toString(DEFAULT_QUIET_MS));
        if (!text.matches("[1-9][0-9]{0,4}") || Long.parseLong(text) > MAX_QUIET_MS) {
            throw new MirrorException("--quiet-ms takes a number from 1 to " + MAX_QUIET_MS + ".");
        }
        return Long.parseLong(text);
    }

    private static Map<String, Long> offsets(Map<String, String> topics) {
        Map<String, Long> offsets = new TreeMap<>();
        topics.forEach((topic, text) -> {
            if (!text.matches("[0-9]{1,18}")) {
                throw new MirrorException("The end of " + topic + " is not an offset.");
            }
            offsets.put(topic, Long.parseLong(text));
        });
        return offsets;
    }
}
