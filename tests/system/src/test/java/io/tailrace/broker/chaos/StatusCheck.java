// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.ClusterProcesses;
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

/** Runs {@code tailrace status} and {@code tailrace events} against a cluster. Checks return a description of the fault, or an empty text. */
record StatusCheck(ClusterProcesses cluster) {

    record Output(int code, String out, String err) {}

    Output run(int through, String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        String[] all = Stream.concat(Stream.of(words), Stream.of("--server", cluster.address(through)))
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

    private List<JsonObject> allProblems(int through) {
        Output status = run(through, "status", "--json");
        if (status.out.isEmpty()) {
            throw new IllegalStateException(status.err);
        }
        JsonArray problems = new JsonObject(status.out).getJsonArray("problems");
        if (problems.isEmpty() != (status.code == 0)) {
            throw new IllegalStateException("the exit code does not fit: " + status);
        }
        return problems.stream().map(JsonObject.class::cast).toList();
    }

    /** Returns the problems, except overload, which depends on the test's machine. */
    private List<JsonObject> problems(int through) {
        return allProblems(through).stream().filter(it -> !isOverload(it)).toList();
    }

    private static boolean isOverload(JsonObject problem) {
        return problem.getString("code").equals("overloaded");
    }

    private static String describe(JsonObject problem) {
        return problem.getString("code") + ": " + problem.getString("message");
    }

    private static String describe(int through, List<JsonObject> problems) {
        return "node " + through + " says "
                + problems.stream().map(StatusCheck::describe).toList();
    }

    /**
     * The status must name the cause, and blame no other node than the suspects.
     *
     * @param cause a pattern for the code and the message of a problem
     */
    String namesCause(int through, String cause, List<Integer> suspects) {
        List<JsonObject> problems = allProblems(through);
        boolean isRight = problems.stream()
                        .filter(it -> it.getInteger("node") != null && !isOverload(it))
                        .allMatch(it -> suspects.contains(it.getInteger("node")))
                && problems.stream().anyMatch(it -> describe(it).matches(cause));
        return isRight ? "" : describe(through, problems);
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

    /** Each of these nodes must print a status. */
    String respond(List<Integer> nodes) {
        return nodes.stream()
                .map(node -> run(node, "status"))
                .filter(it -> it.out.isEmpty())
                .map(Output::toString)
                .collect(Collectors.joining());
    }

    String isClean() {
        for (int node = 1; node <= cluster.size(); node++) {
            List<JsonObject> problems = problems(node);
            if (!problems.isEmpty()) {
                return describe(node, problems);
            }
        }
        return "";
    }

    /** @param expected a pattern for the events of one suspect: the type of each, its code if it has one, and a space */
    String tellsIncident(int through, String expected, List<Integer> suspects, long sinceMs) {
        List<JsonObject> events = run(through, "events", "--json", "--since", Long.toString(sinceMs))
                .out
                .lines()
                .map(JsonObject::new)
                .toList();
        boolean isTold = suspects.stream().anyMatch(suspect -> events.stream()
                .filter(it -> suspect.equals(it.getInteger("node")))
                .map(it ->
                        it.getString("type") + (it.getString("code") == null ? "" : ":" + it.getString("code")) + " ")
                .collect(Collectors.joining())
                .matches(expected));
        return isTold
                ? ""
                : events.stream().map(it -> it.getString("message")).toList().toString();
    }
}
