// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Anomaly.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Collects the anomalies of a run, so that it reports all of them, and decides when a wait has failed. Thread-safe. */
final class Referee {

    /** Longer than the two minutes for which the status of tiering reports a past failure. */
    private static final long IDLE_TIMEOUT_MS = 180_000;

    /** After one wait has failed, the run only collects further evidence. */
    private static final long IDLE_TIMEOUT_AFTER_FAILURE_MS = 30_000;

    private static final long MAX_WAIT_MS = 900_000;
    private static final int MAX_ANOMALIES = 1_000;

    /** These parts of a description change without any progress. */
    private static final Pattern NOISE = Pattern.compile("(?s)\\d+ s ago|short-\\d+|Exception.*");

    interface Step {
        void run() throws Exception;
    }

    final History history = new History();

    private final Path events;
    private final Set<Anomaly> anomalies = new LinkedHashSet<>();
    private volatile long idleTimeoutMs = IDLE_TIMEOUT_MS;

    Referee(Path dir) {
        events = dir.resolve("events.txt");
    }

    synchronized void report(Kind kind, String detail) {
        if (anomalies.size() < MAX_ANOMALIES && anomalies.add(new Anomaly(kind, detail))) {
            say(kind + ": " + detail);
        }
    }

    synchronized List<Anomaly> anomalies() {
        return List.copyOf(anomalies);
    }

    /** Returns true once a step has failed. Further faults would then prove nothing. */
    synchronized boolean isStuck() {
        return anomalies.stream().anyMatch(it -> it.kind() == Kind.NO_RECOVERY);
    }

    /** Writes all operations to {@code history.txt}, unless an earlier round has done so. */
    void saveHistory() throws IOException {
        Path file = events.resolveSibling("history.txt");
        if (Files.notExists(file)) {
            Files.write(
                    file, history.operations().stream().map(Operation::toString).toList());
        }
    }

    /** Prints a line, and writes it to {@code events.txt} after the notes of the clients. */
    synchronized void say(String line) {
        System.out.printf("%5d s  %s%n", history.nowMs() / 1_000, line);
        log(LocalTime.now().withNano(0) + " " + line);
    }

    private synchronized void log(String line) {
        List<String> lines = new ArrayList<>(history.takeEvents());
        // No fault changes a password or a rule, and Kafka's clients do not retry these errors.
        lines.stream()
                .filter(it -> it.contains("SaslAuthenticationException") || it.contains("AuthorizationException"))
                .limit(3)
                .forEach(it -> anomalies.add(new Anomaly(Kind.WRONG_RESULT, it)));
        lines.add(history.nowMs() + " ms: " + line);
        try {
            Files.write(events, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a step, and reports its failure. Returns true if it has succeeded. */
    boolean attempt(Step step) throws InterruptedException {
        try {
            step.run();
            return true;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception | AssertionError e) {
            report(
                    Kind.NO_RECOVERY,
                    e + " at "
                            + Arrays.stream(e.getStackTrace())
                                    .filter(it -> it.getClassName()
                                            .startsWith(getClass().getPackageName()))
                                    .limit(4)
                                    .map(it -> it.getFileName() + ":" + it.getLineNumber())
                                    .toList());
            return false;
        }
    }

    /**
     * Waits for as long as there is progress, so that a slow machine does not fail the run.
     *
     * @param missing describes the unmet condition, or returns an empty text. Each new description counts as progress
     * @throws IllegalStateException if the wait makes no progress
     */
    void await(String what, Callable<String> missing) throws InterruptedException {
        long beganMs = history.nowMs();
        long progressMs = beganMs;
        Set<String> seen = new HashSet<>();
        while (true) {
            String state;
            try {
                state = missing.call();
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                state = e.toString();
            }
            long nowMs = history.nowMs();
            if (state.isEmpty()) {
                if (nowMs - beganMs > 10_000) {
                    say("waited " + (nowMs - beganMs) / 1_000 + " s until " + what);
                }
                return;
            }
            if (seen.add(NOISE.matcher(state).replaceAll(""))) {
                progressMs = nowMs;
                log("waiting until " + what + ": " + state);
            }
            if (nowMs - progressMs > idleTimeoutMs || nowMs - beganMs > MAX_WAIT_MS) {
                idleTimeoutMs = IDLE_TIMEOUT_AFTER_FAILURE_MS;
                throw new IllegalStateException(
                        "waited " + (nowMs - beganMs) / 1_000 + " s in vain until " + what + ": " + state);
            }
            TimeUnit.MILLISECONDS.sleep(Math.clamp((nowMs - beganMs) / 5, 250, 2_000));
        }
    }

    /** Repeats a call until it throws nothing, and returns its result. */
    <T> T retry(String what, Callable<T> call) throws InterruptedException {
        List<T> result = new ArrayList<>();
        await(what, () -> {
            result.add(call.call());
            return "";
        });
        return result.getFirst();
    }
}
