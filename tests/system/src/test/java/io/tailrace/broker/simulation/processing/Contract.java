// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.processing.Script.Input;
import io.tailrace.broker.simulation.processing.Script.Mode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Checks the calls and results of the application against the promises of the client's guide. */
final class Contract {

    /** The period of commits, and the time that one may take. */
    private static final long COMMIT_MS = 1_300;

    private record Result(int host, long atMs) {}

    private final Scheduler scheduler;
    private final Script script;
    private final Map<Integer, Result> results = new HashMap<>();
    private final Map<String, Integer> runningLanes = new HashMap<>();
    private final Map<Integer, Integer> runningCalls = new HashMap<>();
    private final Map<String, Integer> newestWrites = new HashMap<>();
    private final Map<Integer, Long> failedAtMs = new HashMap<>();

    Contract(Scheduler scheduler, Script script) {
        this.scheduler = scheduler;
        this.script = script;
    }

    void started(int host, List<Input> call) {
        if (runningCalls.merge(host, 1, Integer::sum) > script.parallelism && script.mode != Mode.TRANSACTIONS) {
            scheduler.violation("TOO_MANY_CALLS on instance " + host);
        }
        for (Input input : call) {
            if (runningLanes.containsKey(input.lane())) {
                scheduler.violation(
                        "OVERLAP: " + input + " starts during a call on instance " + runningLanes.get(input.lane()));
            }
        }
        call.forEach(input -> runningLanes.put(input.lane(), host));
    }

    void ended(int host, List<Input> call) {
        runningCalls.merge(host, -1, Integer::sum);
        call.forEach(input -> runningLanes.remove(input.lane(), host));
    }

    /** Notes a successful call, a dead letter, or a result that a transaction has committed. */
    void finished(int host, Input input) {
        Result earlier = results.put(input.id(), new Result(host, scheduler.nowMs()));
        // A broker with a lower limit for metadata costs repeats, and must cost nothing else.
        if (earlier != null
                && script.maxMetadataChars == Script.DEFAULT_METADATA_CHARS
                && (script.mode == Mode.TRANSACTIONS
                        || earlier.atMs() < failedAtMs.getOrDefault(earlier.host(), Long.MAX_VALUE) - COMMIT_MS)) {
            scheduler.violation("REPEATED: " + input + " after " + earlier);
        }
        Integer newest = newestWrites.put(input.lane(), input.id());
        if (input.previous() != null && (newest == null || newest < input.previous())
                || earlier == null && !Objects.equals(newest, input.previous())) {
            scheduler.violation("OUT_OF_ORDER: " + input + " follows record " + newest);
        }
    }

    /** Allows repeats of the work that the instance has not been able to commit. */
    void disconnected(int host) {
        failedAtMs.putIfAbsent(host, scheduler.nowMs());
    }

    void killed(int host) {
        disconnected(host);
        runningLanes.values().removeIf(owner -> owner == host);
    }

    void committed(int partition, long from, long to) {
        for (long offset = from; offset < to; offset++) {
            Input input = script.logs.get(partition).get((int) offset);
            if (!isFinished(input)) {
                scheduler.violation("LOST: " + input + " is committed without a result");
            }
        }
    }

    /** @param positions for each partition, the offset before which an instance has taken all records into its buffer */
    void buffered(Map<Integer, Integer> positions) {
        long bytes = positions.entrySet().stream()
                .flatMap(at -> script.logs.get(at.getKey()).subList(0, at.getValue()).stream())
                .filter(input -> !isFinished(input))
                .mapToLong(Input::sizeBytes)
                .sum();
        if (bytes > script.maxBufferedBytes + script.maxRecordBytes) {
            scheduler.violation("UNBOUNDED: " + bytes + " bytes are buffered");
        }
    }

    boolean isFinished(Input input) {
        return results.containsKey(input.id());
    }

    boolean areHealthyRecordsFinished() {
        return script.inputs.stream().filter(script::isHealthy).allMatch(this::isFinished);
    }

    void checkFinalState() {
        for (Input input : script.inputs) {
            if (newestWrites.getOrDefault(input.lane(), -1) < input.id()) {
                scheduler.violation("STALE: an older record has overwritten " + input);
            }
        }
    }
}
