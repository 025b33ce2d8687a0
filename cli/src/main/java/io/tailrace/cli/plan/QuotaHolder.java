// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The entity of a client quota. A part is empty if the quota does not name it, and {@code *} for the default. */
public record QuotaHolder(String user, String client, String ip) {

    public static QuotaHolder parse(String name) {
        List<String> parts = Words.split(name, 3);
        return new QuotaHolder(parts.get(0), parts.get(1), parts.get(2));
    }

    public String name() {
        return Words.join(user, client, ip);
    }

    /** Returns the parts that are named, by their keys in a file. */
    public Map<String, String> parts() {
        Map<String, String> parts = new TreeMap<>(Map.of("user", user, "client", client, "ip", ip));
        parts.values().removeIf(String::isEmpty);
        return parts;
    }

    /** Returns the canonical text of a limit. */
    public static String limit(double value) {
        return Double.isFinite(value)
                ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
                : Double.toString(value);
    }

    String label() {
        return parts().entrySet().stream()
                .map(it -> it.getKey() + ":" + it.getValue())
                .collect(Collectors.joining(" "));
    }
}
