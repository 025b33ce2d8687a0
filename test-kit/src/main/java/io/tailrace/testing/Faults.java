// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The failures that a test has injected, by topic. Each happens once, in the order of injection. */
final class Faults {

    sealed interface Fault {}

    /** The batch is rejected. */
    record Rejected(Errors error, String message) implements Fault {}

    /** The batch is written, and the connection closes before the producer gets the response. */
    record Unconfirmed() implements Fault {}

    private final Map<String, ArrayDeque<Fault>> byTopic = new HashMap<>();

    void add(String topic, Fault fault) {
        byTopic.computeIfAbsent(topic, first -> new ArrayDeque<>()).add(fault);
    }

    @Nullable
    Fault next(String topic) {
        ArrayDeque<Fault> all = byTopic.get(topic);
        return all == null ? null : all.poll();
    }
}
