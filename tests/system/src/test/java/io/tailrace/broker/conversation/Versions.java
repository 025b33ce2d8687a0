// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that both brokers serve, with the lowest and the highest version that both know. */
record Versions(Map<ApiKeys, Range> ranges) {

    record Range(short lowest, short highest) {}

    /** @param told the responses to two ApiVersions requests */
    static Versions both(Map<String, Object> told, Map<String, Object> otherTold) {
        Map<ApiKeys, Range> others = ranges(otherTold);
        Map<ApiKeys, Range> both = new EnumMap<>(ApiKeys.class);
        ranges(told).forEach((api, range) -> {
            Range other = others.get(api);
            if (other != null) {
                short lowest = (short) Math.max(Math.max(range.lowest, other.lowest), api.oldestVersion());
                short highest = (short) Math.min(range.highest, other.highest);
                if (lowest <= highest) {
                    both.put(api, new Range(lowest, highest));
                }
            }
        });
        return new Versions(both);
    }

    private static Map<ApiKeys, Range> ranges(Map<String, Object> told) {
        Map<ApiKeys, Range> ranges = new EnumMap<>(ApiKeys.class);
        for (Object each : (List<?>) told.get("api_keys")) {
            Map<?, ?> api = (Map<?, ?>) each;
            ranges.put(ApiKeys.forId((Short) api.get("api_key")), new Range((Short) api.get("min_version"), (Short)
                    api.get("max_version")));
        }
        return ranges;
    }

    List<ApiKeys> apis() {
        return new ArrayList<>(ranges.keySet());
    }

    Range of(ApiKeys api) {
        Range range = ranges.get(api);
        if (range == null) {
            throw new IllegalArgumentException("not both brokers serve " + api);
        }
        return range;
    }

    /** As {@link #parse} reads it. */
    @Override
    public String toString() {
        Map<Short, String> inOrder = new TreeMap<>();
        ranges.forEach((api, range) -> inOrder.put(api.id, api.id + ":" + range.lowest + "-" + range.highest));
        return String.join(" ", inOrder.values());
    }

    static Versions parse(String text) {
        return new Versions(List.of(text.split(" ")).stream()
                .map(it -> it.split("[:-]"))
                .collect(Collectors.toMap(
                        it -> ApiKeys.forId(Short.parseShort(it[0])),
                        it -> new Range(Short.parseShort(it[1]), Short.parseShort(it[2])),
                        (a, b) -> a,
                        () -> new EnumMap<>(ApiKeys.class))));
    }
}
