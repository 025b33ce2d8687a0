// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A fault of one machine that lasts until the others have taken over. Options name it in lower case with hyphens. */
enum Sickness {
    /** The process is stopped with SIGSTOP. */
    SILENT,
    /** The node's file system is frozen. */
    HUNG_DISK,
    /** Each sync takes 200 ms. Unless the node is the controller, it only follows. */
    SLOW_DISK,
    /** The node loses the other nodes, but keeps its clients. */
    CUT_OFF,
    /** The node and one other node cannot see each other. */
    PARTIAL,
    /** The packets of the other nodes do not reach the node. */
    ONE_WAY,
    /** The process is killed, and does not return. */
    DEAD,
    /** All processes are killed at once, and only the others return. */
    KILL_ALL,
    /** All machines lose their power and their unsynced data, and only the others return. */
    POWER_CUT_ALL;

    /** @param text names with commas between them, or {@code all} */
    static List<Sickness> parse(String text) {
        return text.equals("all")
                ? List.of(values())
                : Arrays.stream(text.split(",")).map(Sickness::named).toList();
    }

    private static Sickness named(String name) {
        return Arrays.stream(values())
                .filter(it -> it.toString().equals(name.strip()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "--faults: there is no fault " + name + "; choose from " + List.of(values())));
    }

    /** Returns true if the node's {@code /readyz} may give this response while the fault lasts. */
    boolean isReportedBy(String readiness) {
        return switch (this) {
            case HUNG_DISK, SLOW_DISK -> readiness.contains("disk");
            case CUT_OFF, ONE_WAY -> readiness.contains("controller");
            default -> true;
        };
    }

    /** Returns a pattern for the code and message of the problem that {@code tailrace status} must show. */
    String problem() {
        return switch (this) {
            case SILENT -> "node-down: .* is silent.*";
            case HUNG_DISK -> "disk-hung: .*";
            case SLOW_DISK -> "disk-slow: .*";
            case CUT_OFF, ONE_WAY -> "no-controller: .*";
            case PARTIAL -> "(link-broken|no-controller): .*";
            case DEAD -> "node-down: .* process has ended";
            case KILL_ALL, POWER_CUT_ALL -> "node-down: .*";
        };
    }

    /** Returns a pattern for the node's events: it failed, left the in-sync replicas, recovered and rejoined. */
    String events() {
        return switch (this) {
            case SLOW_DISK, PARTIAL -> ".*problem-began:.*isr-left .*problem-ended:.*isr-joined .*";
            case HUNG_DISK -> ".*problem-began:disk-hung .*node-fenced .*isr-left .*node-active .*isr-joined .*";
            case SILENT, CUT_OFF, ONE_WAY -> ".*node-fenced .*isr-left .*node-active .*isr-joined .*";
            case DEAD -> ".*node-fenced .*isr-left .*node-started .*node-active .*isr-joined .*";
            // The node may be fenced before another one has started to record events.
            case KILL_ALL, POWER_CUT_ALL -> ".*node-started .*isr-joined .*";
        };
    }

    /** Returns true if the node's process responds to clients while the fault lasts. */
    boolean leavesNodeRunning() {
        return this != SILENT && this != DEAD && !hitsAllNodes();
    }

    boolean hitsAllNodes() {
        return this == KILL_ALL || this == POWER_CUT_ALL;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
