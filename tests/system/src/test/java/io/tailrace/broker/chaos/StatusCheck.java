// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.cli.CommandLine;
import io.tailrace.protocol.health.ClusterHealth;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs {@code tailrace status} and {@code tailrace events} against a {@link SickCluster}. Checks return what is wrong, or an empty text. */
record StatusCheck(SickCluster cluster) {

    record Output(int code, String out, String err) {}

    Output run(int through, String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        String[] all = Stream.concat(Stream.of(words), Stream.of("--server", cluster.processes.address(through)))
                .toArray(String[]::new);
        int code = new CommandLine(
                        Map.of(),
                        () -> "",
                        Map.of(),
                        InputStream.nullInputStream(),
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8))
                .run(all)
                .orElseThrow();
        return new Output(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /** Returns the problems, except overload, which depends on the test's machine. */
    private List<JsonObject> problems(int through) {
        Output status = run(through, "status", "--json");
        if (status.out.isEmpty()) {
            throw new IllegalStateException(status.err);
        }
        JsonArray problems = new JsonObject(status.out).getJsonArray("problems");
        if (problems.isEmpty() != (status.code == 0)) {
            throw new IllegalStateException("the exit code does not fit: " + status);
        }
        return problems.stream()
                .map(JsonObject.class::cast)
                .filter(it -> !it.getString("code").equals("overloaded"))
                .toList();
    }

    private static String describe(JsonObject problem) {
        return problem.getString("code") + ": " + problem.getString("message");
    }

    private static String describe(int through, List<JsonObject> problems) {
        return "node " + through + " says "
                + problems.stream().map(StatusCheck::describe).toList();
    }

    /** The status must name the cause, and blame no other node. */
    String namesCause(int through, Sickness fault, int node) {
        List<Integer> suspects = suspects(fault, node);
        List<JsonObject> problems = problems(through);
        List<JsonObject> ofNodes =
                problems.stream().filter(it -> it.getInteger("node") != null).toList();
        boolean isRight = ofNodes.stream().allMatch(it -> suspects.contains(it.getInteger("node")))
                && ofNodes.stream().anyMatch(it -> describe(it).matches(fault.problem()));
        return isRight ? "" : describe(through, problems);
    }

    private List<Integer> suspects(Sickness fault, int node) {
        return fault == Sickness.PARTIAL ? List.of(node, cluster.after(node, 1)) : List.of(node);
    }

    /** The status must name the silent voters, and the lists of nodes and topics must warn and fail. */
    String namesLostMajority(int through, List<Integer> silent) {
        List<JsonObject> problems = problems(through);
        String worst = problems.isEmpty() ? "" : describe(problems.getFirst());
        if (!worst.startsWith("no-majority: ") || !worst.endsWith("missing: " + ClusterHealth.names(silent))) {
            return describe(through, problems);
        }
        return Stream.of("topics", "nodes")
                .map(command -> run(through, command))
                .filter(it -> it.code != 1 || !it.err.contains("may be wrong") || it.out.contains(" up"))
                .map(Output::toString)
                .findFirst()
                .orElse("");
    }

    String isClean() {
        for (int node : cluster.nodes()) {
            List<JsonObject> problems = problems(node);
            if (!problems.isEmpty()) {
                return describe(node, problems);
            }
        }
        return "";
    }

    /** The events must say that the node failed, left the in-sync replicas, recovered and rejoined, in this order. */
    String tellsIncident(int through, Sickness fault, int node, long sinceMs) {
        List<JsonObject> events = run(through, "events", "--json", "--since", Long.toString(sinceMs))
                .out
                .lines()
                .map(JsonObject::new)
                .toList();
        String expected =
                switch (fault) {
                    case SLOW_DISK, PARTIAL -> ".*problem-began .*isr-left .*problem-ended .*isr-joined .*";
                    case HUNG_DISK -> ".*problem-began .*node-fenced .*isr-left .*node-active .*isr-joined .*";
                    case SILENT, CUT_OFF, ONE_WAY -> ".*node-fenced .*isr-left .*node-active .*isr-joined .*";
                    case DEAD -> ".*node-fenced .*isr-left .*node-started .*isr-joined .*";
                    // The node may be fenced before another one has started to record events.
                    case KILL_ALL, POWER_CUT_ALL -> ".*node-started .*isr-joined .*";
                };
        boolean isTold = suspects(fault, node).stream().anyMatch(suspect -> events.stream()
                .filter(it -> suspect.equals(it.getInteger("node")))
                .map(it -> it.getString("type") + " ")
                .collect(Collectors.joining())
                .matches(expected));
        return isTold
                ? ""
                : events.stream().map(it -> it.getString("message")).toList().toString();
    }
}
