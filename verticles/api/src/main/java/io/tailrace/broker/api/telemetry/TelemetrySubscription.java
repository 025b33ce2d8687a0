// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The metrics that one client must push: the union of all matching subscriptions ({@code kafka-client-metrics.sh}).
 *
 * @param metrics prefixes of names; {@code *} alone is all, an empty list none
 */
record TelemetrySubscription(int intervalMs, List<String> metrics) {

    private static final int DEFAULT_INTERVAL_MS = 300_000;
    private static final String ALL = "*";

    /**
     * Returns true if any subscription exists. Otherwise the telemetry APIs are not advertised, because some clients
     * log that they use them.
     */
    static boolean isAny(MetadataView metadata) {
        return !metadata.image().clientMetricsConfigs().isEmpty();
    }

    /** @param configs of resources of type CLIENT_METRICS */
    static TelemetrySubscription of(Collection<Map<String, String>> configs, Uuid instanceId, RequestContext client) {
        Map<String, String> traits = Map.of(
                "client_instance_id", instanceId.toString(),
                "client_id", client.clientId(),
                "client_software_name", client.clientSoftwareName(),
                "client_software_version", client.clientSoftwareVersion(),
                "client_source_address", client.remote().getHostString(),
                "client_source_port", Integer.toString(client.remote().getPort()));
        List<Map<String, String>> mine =
                configs.stream().filter(config -> matches(config, traits)).toList();
        TreeSet<String> metrics = new TreeSet<>();
        mine.forEach(config -> metrics.addAll(list(config, "metrics")));
        int intervalMs = mine.stream()
                .mapToInt(config -> Integer.parseInt(config.getOrDefault("interval.ms", "" + DEFAULT_INTERVAL_MS)))
                .min()
                .orElse(DEFAULT_INTERVAL_MS);
        return new TelemetrySubscription(intervalMs, metrics.contains(ALL) ? List.of(ALL) : List.copyOf(metrics));
    }

    private static boolean matches(Map<String, String> config, Map<String, String> traits) {
        return list(config, "match").stream().allMatch(selector -> {
            int at = selector.indexOf('=');
            String trait = at < 0 ? null : traits.get(selector.substring(0, at).trim());
            return trait != null && matches(selector.substring(at + 1).trim(), trait);
        });
    }

    private static boolean matches(String pattern, String trait) {
        try {
            return Pattern.matches(pattern, trait);
        } catch (PatternSyntaxException unreadable) {
            return false;
        }
    }

    private static List<String> list(Map<String, String> config, String key) {
        return Stream.of(config.getOrDefault(key, "").split(","))
                .map(String::trim)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    /**
     * Returns the subscription id. It changes with the settings, which makes the client fetch its subscription again.
     */
    int id() {
        return hashCode();
    }
}
