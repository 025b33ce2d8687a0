// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import io.tailrace.broker.api.telemetry.PushedMetrics.Sample;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * The latest metrics of each client that pushes them, in Prometheus' text format. Clients choose the names and labels,
 * so these are sanitized and their number is limited. Thread-safe.
 */
public final class ClientMetrics {

    static final int MAX_CLIENTS = 1_000;
    static final int MAX_SAMPLES = 500;
    private static final int MAX_TEXT_LENGTH = 200;

    /** A client's metrics are dropped after it misses two pushes in a row. */
    private static final int INTERVALS_KEPT = 3;

    /** The minimum time between two pushes, as a fraction of the interval, because clients may push early. */
    private static final double MIN_INTERVAL_FRACTION = 0.5;

    private record Client(long pushedMs, long untilMs, boolean terminating, List<String> lines) {}

    private final Map<Uuid, Client> clients = new LinkedHashMap<>();

    /** Returns true and records the push if it is not too early, and there is room for the client. */
    synchronized boolean mayPush(Uuid instance, int intervalMs, boolean terminating, long nowMs) {
        clients.values().removeIf(client -> client.untilMs() <= nowMs);
        Client before = clients.get(instance);
        boolean early = before != null
                && nowMs - before.pushedMs() < intervalMs * MIN_INTERVAL_FRACTION
                && (before.terminating() || !terminating);
        if (early || before == null && clients.size() == MAX_CLIENTS) {
            return false;
        }
        List<String> lines = before == null ? List.of() : before.lines();
        clients.put(instance, new Client(nowMs, nowMs + (long) INTERVALS_KEPT * intervalMs, terminating, lines));
        return true;
    }

    /** Stores the samples of a push that {@link #mayPush} has accepted. */
    synchronized void take(Uuid instance, String clientId, Collection<Sample> samples) {
        Map<String, String> series = new LinkedHashMap<>(); // a duplicate series would fail the whole scrape
        for (Sample sample : samples) {
            if (series.size() < MAX_SAMPLES) {
                series.putIfAbsent(series(sample, instance, clientId), number(sample.value()));
            }
        }
        List<String> lines = series.entrySet().stream()
                .map(it -> it.getKey() + " " + it.getValue() + "\n")
                .toList();
        clients.computeIfPresent(
                instance, (id, client) -> new Client(client.pushedMs(), client.untilMs(), client.terminating(), lines));
    }

    /** Returns the metrics of all clients in Prometheus' text format. */
    public synchronized String text(long nowMs) {
        SortedMap<String, StringBuilder> byName = new TreeMap<>();
        for (Client client : clients.values()) {
            if (client.untilMs() > nowMs) {
                for (String line : client.lines()) {
                    byName.computeIfAbsent(line.substring(0, line.indexOf('{')), name -> new StringBuilder())
                            .append(line);
                }
            }
        }
        StringBuilder text = new StringBuilder();
        byName.forEach((name, lines) -> text.append("# HELP ")
                .append(name)
                .append(" Pushed by clients\n# TYPE ")
                .append(name)
                .append(" untyped\n")
                .append(lines));
        return text.toString();
    }

    private static String series(Sample sample, Uuid instance, String clientId) {
        SortedMap<String, String> labels = new TreeMap<>();
        sample.labels().forEach((key, value) -> labels.put(word(key), value));
        labels.put("client_id", clientId);
        labels.put("client_instance_id", instance.toString());
        StringBuilder series = new StringBuilder(name(sample.name())).append('{');
        labels.forEach((key, value) ->
                series.append(key).append("=\"").append(quoted(value)).append("\","));
        series.setCharAt(series.length() - 1, '}');
        return series.toString();
    }

    /** Adds a prefix, so that a client's metric cannot collide with the node's own. */
    private static String name(String name) {
        String ofKafka = "org.apache.kafka.";
        return name.startsWith(ofKafka) ? "kafka_" + word(name.substring(ofKafka.length())) : "client_" + word(name);
    }

    private static String word(String text) {
        String word = cut(text).replaceAll("[^a-zA-Z0-9_]", "_");
        return word.isEmpty() || Character.isDigit(word.charAt(0)) || word.startsWith("__") ? "x" + word : word;
    }

    private static String quoted(String text) {
        return cut(text).replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private static String cut(String text) {
        return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH);
    }

    private static String number(double value) {
        return Double.isInfinite(value) ? value > 0 ? "+Inf" : "-Inf" : Double.toString(value);
    }
}
