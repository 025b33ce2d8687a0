// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds warnings, errors and stack traces in the logs of nodes.
 *
 * <p>With {@code -Dtailrace.idle=true}, each of them fails the test. Nodes on a busy build machine really
 * miss timeouts, and are right to warn of that and of its consequences. So by default, only a line that planned work
 * always causes fails: one that every node has logged, at a time when no node was stalled.
 */
final class QuietLogs {

    private static final Pattern HEAD = Pattern.compile("(\\d{4}-\\S+) (TRACE|DEBUG|INFO|WARN|ERROR) +(.*)");
    private static final Pattern NEXT_LINE = Pattern.compile("(?m)^(?=" + HEAD.pattern() + ")");
    private static final String FRAME = "\n\tat ";

    /** A line this close to a stall may follow from it. */
    private static final Duration CONSEQUENCES = Duration.ofSeconds(15);

    /** The warnings that show a missed timeout or a slow disk. */
    private static final Pattern STALL = Pattern.compile(String.join(
            "|",
            "has been blocked for",
            "timed out",
            "TIMED_OUT",
            "has not responded",
            "left the in-sync replicas",
            "is at its limit",
            "did not accept this node's heartbeat",
            "waits: ",
            "could not (join|merge)",
            "stops before other nodes lead",
            "while they were busy",
            "is fenced",
            "is demoted",
            "node-unreachable",
            "disk-hung"));

    /**
     * A warning, an error, or another line with a stack trace.
     *
     * @param kind its logger and message without numbers, which is equal on all nodes
     */
    record Trouble(int node, Instant time, String kind, String text) {

        @Override
        public String toString() {
            return "node " + node + ": " + text;
        }
    }

    private QuietLogs() {}

    static void assertQuiet(ClusterProcesses cluster) throws IOException {
        List<Trouble> all = new ArrayList<>();
        for (int node = 1; node <= cluster.size(); node++) {
            all.addAll(troubleIn(node, cluster.printed(node)));
        }
        all.forEach(it -> System.out.print("planned work has logged on " + it));
        assertThat(Boolean.getBoolean("tailrace.idle") ? all : systematic(all, cluster.size()))
                .as("warnings, errors and stack traces of planned work")
                .isEmpty();
    }

    /** Returns the lines that all nodes have logged while none was stalled. */
    static List<Trouble> systematic(List<Trouble> all, int nodes) {
        List<Instant> stalls = all.stream()
                .filter(it -> STALL.matcher(it.kind).find())
                .map(Trouble::time)
                .toList();
        List<Trouble> unexplained = all.stream()
                .filter(it -> stalls.stream()
                        .allMatch(
                                stall -> Duration.between(stall, it.time).abs().compareTo(CONSEQUENCES) > 0))
                .toList();
        return unexplained.stream()
                .filter(one -> unexplained.stream()
                                .filter(it -> it.kind.equals(one.kind))
                                .map(Trouble::node)
                                .distinct()
                                .count()
                        == nodes)
                .toList();
    }

    static List<Trouble> troubleIn(int node, List<String> lines) {
        List<Trouble> found = new ArrayList<>();
        String[] parts = NEXT_LINE.split(String.join("\n", lines) + "\n", -1);
        assertThat(parts).as("the log of node " + node).anyMatch(it -> HEAD.matcher(it)
                .lookingAt());
        for (String text : parts) {
            Matcher head = HEAD.matcher(text);
            if (!head.lookingAt()) {
                if (text.contains(FRAME)) {
                    found.add(new Trouble(node, Instant.EPOCH, "a stack trace before the first line", text));
                }
            } else if (head.group(2).matches("WARN|ERROR") || text.contains(FRAME)) {
                Instant time = OffsetDateTime.parse(head.group(1)).toInstant();
                found.add(new Trouble(node, time, head.group(3).replaceAll("\\d+", ""), text));
            }
        }
        return found;
    }
}
