// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/**
 * The requests for health and events. Each is a DescribeConfigs for one reserved key of the brokers' defaults, so Kafka
 * and earlier releases respond without rows, and log no error.
 */
public final class HealthProtocol {

    public static final short VERSION = 4;

    private static final byte BROKER = 4;
    private static final String PREFIX = "tailrace.health.";
    private static final String AGE = "age";
    private static final String STATE = "state";
    private static final String REPORT = "report";
    private static final String PROBLEM = "problem";
    private static final String EVENT = "event";
    private static final String MISSING = "missing";

    public enum Subject {
        /** The age of the node's metadata. */
        AGE,
        /** The age of the node's metadata, and the state of each node. */
        STATES,
        /** The node's own report. */
        OWN_REPORT,
        /** The reports of all nodes that respond to it. */
        REPORTS,
        OWN_EVENTS,
        EVENTS;

        /** Returns true if every client may ask for it, because it only says how reliable a Metadata response is. */
        public boolean isPublic() {
            return this == AGE || this == STATES;
        }
    }

    /** @param limit the maximum number of events */
    public record Query(Subject subject, int limit) {

        public Query(Subject subject) {
            this(subject, 0);
        }

        public DescribeConfigsRequestData request() {
            return new DescribeConfigsRequestData()
                    .setResources(List.of(new DescribeConfigsResource()
                            .setResourceType(BROKER)
                            .setResourceName("")
                            .setConfigurationKeys(List.of(PREFIX + subject.name() + "." + limit))));
        }

        /** Returns empty for any other request. */
        public static Optional<Query> of(DescribeConfigsRequestData request) {
            if (request.resources().size() != 1 || request.resources().get(0).resourceType() != BROKER) {
                return Optional.empty();
            }
            List<String> keys = request.resources().get(0).configurationKeys();
            if (keys == null || keys.size() != 1 || !keys.get(0).startsWith(PREFIX)) {
                return Optional.empty();
            }
            String[] words = keys.get(0).substring(PREFIX.length()).split("\\.", -1);
            return Arrays.stream(Subject.values())
                    .filter(it -> words.length == 2 && it.name().equals(words[0]) && words[1].matches("\\d{1,9}"))
                    .map(it -> new Query(it, Math.min(Integer.parseInt(words[1]), EventHistory.MAX_EVENTS)))
                    .findFirst();
        }
    }

    private HealthProtocol() {}

    public static List<Map.Entry<String, String>> rows(long ageMs, Map<Integer, String> states) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        rows.add(Map.entry(AGE, Long.toString(ageMs)));
        states.forEach((node, state) -> rows.add(Map.entry(STATE, Fields.join(node, state))));
        return rows;
    }

    /** Returns the age of the metadata, or 0 if the broker does not report it. */
    public static long ageMs(DescribeConfigsResult result) {
        return values(result, AGE).mapToLong(Long::parseLong).findFirst().orElse(0);
    }

    public static Map<Integer, String> states(DescribeConfigsResult result) {
        Map<Integer, String> states = new TreeMap<>();
        values(result, STATE).map(Fields::new).forEach(in -> states.put(in.integer(), in.text()));
        return states;
    }

    /** Encodes reports. The problems of each precede it. */
    public static List<Map.Entry<String, String>> rows(List<NodeReport> reports) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        for (NodeReport report : reports) {
            report.problems().forEach(problem -> rows.add(Map.entry(PROBLEM, problem.encode())));
            rows.add(Map.entry(REPORT, report.encode()));
        }
        return rows;
    }

    /** Returns no report if the broker does not know the request. */
    public static List<NodeReport> reports(DescribeConfigsResult result) {
        List<NodeReport> reports = new ArrayList<>();
        List<Problem> problems = new ArrayList<>();
        for (DescribeConfigsResourceResult row : result.configs()) {
            if (row.name().equals(PROBLEM)) {
                problems.add(Problem.decode(row.value()));
            } else if (row.name().equals(REPORT)) {
                reports.add(NodeReport.decode(row.value(), problems));
                problems.clear();
            }
        }
        return reports;
    }

    public static List<Map.Entry<String, String>> rows(EventHistory history) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        rows.add(Map.entry(MISSING, Fields.list(history.missing())));
        history.events().forEach(event -> rows.add(Map.entry(EVENT, event.encode())));
        return rows;
    }

    /** Returns empty if the broker does not know the request. */
    public static Optional<EventHistory> history(DescribeConfigsResult result) {
        return values(result, MISSING)
                .findFirst()
                .map(missing -> new EventHistory(
                        values(result, EVENT).map(ClusterEvent::decode).toList(), new Fields(missing).integers()));
    }

    /** Returns a row for a client that may not read the nodes' settings. See {@link Problem#withoutSettings}. */
    public static Map.Entry<String, String> withoutSettings(Map.Entry<String, String> row) {
        return switch (row.getKey()) {
            case PROBLEM ->
                Map.entry(
                        PROBLEM,
                        Problem.decode(row.getValue()).withoutSettings().encode());
            case EVENT ->
                Map.entry(
                        EVENT,
                        ClusterEvent.decode(row.getValue()).withoutSettings().encode());
            default -> row;
        };
    }

    private static Stream<String> values(DescribeConfigsResult result, String name) {
        return result.configs().stream()
                .filter(row -> row.name().equals(name))
                .map(DescribeConfigsResourceResult::value);
    }
}
