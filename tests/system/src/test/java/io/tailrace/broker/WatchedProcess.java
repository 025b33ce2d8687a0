// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** The successive processes of one node. It knows which of their exits the test has planned. */
final class WatchedProcess {

    private static final Pattern BANNER = Pattern.compile("  Kafka +\\S+:\\d+|: Kafka at ");
    private static final int EXIT_AFTER_SIGTERM = 128 + 15;
    private static final int EXIT_AFTER_SIGKILL = 128 + 9;

    final NodeJudge judge = new NodeJudge();

    private final Path output;
    private final List<String> processFaults = new CopyOnWriteArrayList<>();
    private final List<String> fatalErrors = new CopyOnWriteArrayList<>();
    private volatile Process process;
    private volatile boolean isExitPlanned;
    private volatile boolean hasProbe;
    private volatile boolean isPaused;
    private volatile int earlierChars;

    WatchedProcess(Path output) {
        this.output = output;
    }

    void start(List<String> command, Map<String, String> environment) throws IOException {
        if (isAlive() && !isExitPlanned) {
            throw new IllegalStateException("the node of " + output + " is already running");
        }
        planExit();
        earlierChars = log().length();
        process = Command.of(command).env(environment).startAppending(output);
        hasProbe = command.contains(NodeJvm.PROBED);
        isExitPlanned = false;
        isPaused = false;
    }

    Process process() {
        return process;
    }

    boolean wasStarted() {
        return process != null;
    }

    boolean isAlive() {
        return wasStarted() && process.isAlive();
    }

    /** Returns true if the process is alive, and was not told to end. */
    boolean isRunning() {
        return isAlive() && !isExitPlanned;
    }

    /** Waits for the banner, which a node prints when it is registered and all its ports are open. */
    void awaitServing() {
        Eventually.eventually(() -> {
            if (isAlive() && !BANNER.matcher(log()).find(earlierChars)) {
                throw new AssertionError("the node does not serve: " + log());
            }
        });
        if (!isAlive()) {
            throw new AssertionError("the node has exited: " + log());
        }
    }

    /** Returns the output of all processes. A kill may have cut a character. */
    String log() {
        try {
            return Files.exists(output) ? new String(Files.readAllBytes(output), UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void sendKill() {
        planExit();
        if (wasStarted()) {
            process.destroyForcibly();
        }
    }

    void kill() {
        sendKill();
        if (wasStarted()) {
            process.onExit().orTimeout(30, TimeUnit.SECONDS).join();
        }
    }

    /** Sends SIGTERM. The future completes when the process has ended. */
    CompletableFuture<?> stop() {
        boolean wasRunning = isRunning();
        planExit();
        if (!wasRunning) {
            return CompletableFuture.completedFuture(null);
        }
        process.destroy();
        return process.onExit().thenAccept(ended -> {
            int code = ended.exitValue();
            if (ended.supportsNormalTermination()
                    && !List.of(0, EXIT_AFTER_SIGTERM, EXIT_AFTER_SIGKILL).contains(code)) {
                processFaults.add("a stop with the exit code " + code);
            }
        });
    }

    /** Accepts each exit after an error with this text, for a fault that a node need not survive. */
    void allowExitAfter(String error) {
        fatalErrors.add(error);
    }

    int awaitExit() {
        isExitPlanned = true;
        Eventually.until(() -> !isAlive());
        return process.exitValue();
    }

    private void planExit() {
        if (wasStarted()
                && !isExitPlanned
                && !process.isAlive()
                && fatalErrors.stream().noneMatch(log().substring(earlierChars)::contains)) {
            List<String> lines = log().lines().toList();
            processFaults.add("an unplanned exit with the code " + process.exitValue() + ", after:\n"
                    + String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size())));
        }
        isExitPlanned = true;
    }

    void setPaused(boolean paused) throws IOException {
        signal(paused ? "STOP" : "CONT");
        isPaused = paused;
    }

    void signal(String name) throws IOException {
        if (isAlive()) {
            new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .inheritIO()
                    .start()
                    .onExit()
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();
        }
    }

    /**
     * Returns the node's faults so far. It always saves the log and a thread dump, because a fixture closes before its
     * test is known to have failed.
     */
    List<String> examine(Path folder, String name) {
        try {
            if (isRunning() && hasProbe && !isPaused) {
                Path dump = folder.resolve(name + "-threads.txt");
                process.getOutputStream().write((dump + "\n").getBytes(UTF_8));
                process.getOutputStream().flush();
                Eventually.until(() -> Files.exists(dump) || !isAlive());
            }
        } catch (IOException | RuntimeException e) {
            processFaults.add("no response to the check for leaks: " + e);
        }
        planExit();
        String log = log();
        try {
            Files.writeString(folder.resolve(name + ".log"), log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> faults = new ArrayList<>(processFaults);
        faults.addAll(judge.faultsIn(log));
        return faults.stream().map(it -> name + " has " + it).toList();
    }
}
