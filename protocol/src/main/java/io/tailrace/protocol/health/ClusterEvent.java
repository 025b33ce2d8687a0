// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Something that has happened, as one node saw it. Every node sees the changes of the metadata, so several nodes record
 * the same event; its {@link Origin} identifies those copies.
 *
 * @param witness the node that recorded it, by whose clock {@code timeMs} is
 * @param type a stable name, such as {@code node-fenced}
 * @param node the node that it is about, or {@link Problem#NO_NODE}
 * @param code the code of the problem that begins or ends, or else empty
 */
public record ClusterEvent(
        long timeMs,
        int witness,
        Origin origin,
        String type,
        Severity severity,
        int node,
        String code,
        String message) {

    /** The versions of the metadata that contain an event, both inclusive. For an election, they are its term. */
    public record Origin(long first, long last) {

        /** Returns the versions after {@code before} up to {@code now}, or only that one if they are equal. */
        public static Origin between(long before, long now) {
            return new Origin(Math.min(before + 1, now), now);
        }
    }

    public ClusterEvent {
        message = Fields.plain(message);
    }

    /** Returns true if another node has recorded the same event as this one. */
    boolean isCopyOf(ClusterEvent other) {
        return witness != other.witness
                && node == other.node
                && origin.first <= other.origin.last
                && other.origin.first <= origin.last
                && type.equals(other.type)
                && code.equals(other.code);
    }

    /** Returns this event with the message of a copy, if that one knows the reason better. */
    ClusterEvent refinedBy(ClusterEvent copy) {
        return FenceReason.isMorePrecise(copy.message, message)
                ? new ClusterEvent(timeMs, witness, origin, type, severity, node, code, copy.message)
                : this;
    }

    ClusterEvent withoutSettings() {
        return type.equals("problem-ended")
                ? this
                : new ClusterEvent(
                        timeMs, witness, origin, type, severity, node, code, Problem.withoutSettings(code, message));
    }

    public Map<String, @Nullable Object> toJson() {
        Map<String, @Nullable Object> json = new LinkedHashMap<>();
        json.put("timeMs", timeMs);
        json.put("type", type);
        json.put("severity", severity.label());
        json.put("node", node == Problem.NO_NODE ? null : node);
        json.put("code", code.isEmpty() ? null : code);
        json.put("message", message);
        json.put("seenBy", witness);
        return json;
    }

    /** Returns the line that a node stores. New fields go at its end. */
    public String encode() {
        return Fields.join(timeMs, witness, origin.first, origin.last, type, severity.label(), node, code, message);
    }

    /** @throws IllegalArgumentException if the line is no event */
    public static ClusterEvent decode(String line) {
        Fields in = new Fields(line);
        return new ClusterEvent(
                in.number(),
                in.integer(),
                new Origin(in.number(), in.number()),
                in.text(),
                Severity.of(in.text()),
                in.integer(),
                in.text(),
                in.text());
    }
}
