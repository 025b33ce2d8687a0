// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code tailrace start} as a process of its own, which can be killed, and of which the memory can be seen from outside. */
public final class NodeProcess implements AutoCloseable {

    private static final Pattern ADDRESS = Pattern.compile("  Kafka +(\\S+):(\\d+)");
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d+) kB");

    /** The launcher's settings for the C library ({@code bin/tailrace}): memory of very large requests goes back to the system. */
    private static final Map<String, String> MEMORY =
            Map.of("MALLOC_MMAP_THRESHOLD_", "8388608", "MALLOC_TRIM_THRESHOLD_", "33554432");

    private final WatchedProcess process;
    private final int port;

    private NodeProcess(WatchedProcess process, int port) {
        this.process = process;
        this.port = port;
    }

    /**
     * Starts a node on a free port and waits until it serves.
     *
     * @param dir empty or not there; the data goes to {@code data} in it
     * @param jvm flags
     * @param settings pairs of key and value
     */
    public static NodeProcess start(Path dir, List<String> jvm, String... settings)
            throws IOException, InterruptedException {
        return start(List.of(), dir, jvm, settings);
    }

    /** Starts a node through a command that sets its limits, and then executes its further arguments. */
    public static NodeProcess start(List<String> wrapper, Path dir, List<String> jvm, String... settings)
            throws IOException, InterruptedException {
        Files.createDirectories(dir);
        Path output = dir.resolve("output");
        WatchedProcess process = run(wrapper, output, jvm, 0, dir.resolve("data"), settings);
        return new NodeProcess(process, awaitPort(process));
    }

    /**
     * Starts a node on {@code data} and {@code port}, and does not wait: it is up when its port answers.
     *
     * @param settings pairs of key and value
     */
    public static NodeProcess launch(Path data, int port, String... settings) throws IOException {
        Path output = data.resolveSibling("node.log");
        return new NodeProcess(run(List.of(), output, NodeJvm.SMALL, port, data, settings), port);
    }

    private static WatchedProcess run(
            List<String> wrapper, Path output, List<String> jvm, int port, Path data, String... settings)
            throws IOException {
        List<String> command = NodeJvm.tailrace(jvm);
        command.addAll(0, wrapper);
        command.addAll(List.of(
                "start",
                "-o",
                "listeners=PLAINTEXT://127.0.0.1:" + port,
                "-o",
                "http.port=0",
                "-o",
                "log.dir.min.free.bytes=0",
                "-o",
                "log.dirs=" + data));
        for (int i = 0; i < settings.length; i += 2) {
            command.add("-o");
            command.add(settings[i] + "=" + settings[i + 1]);
        }
        Files.deleteIfExists(output);
        WatchedProcess process = new WatchedProcess(output);
        process.start(command, MEMORY);
        return process;
    }

    private static int awaitPort(WatchedProcess process) {
        try {
            process.awaitServing();
        } catch (RuntimeException | AssertionError e) {
            process.kill();
            throw e;
        }
        return Integer.parseInt(ADDRESS.matcher(process.log())
                .results()
                .findFirst()
                .orElseThrow()
                .group(2));
    }

    /** Declares errors that the test causes, each by a part of its line or stack trace. */
    public void expectError(String... texts) {
        process.judge.expectError(texts);
    }

    public long pid() {
        return process.process().pid();
    }

    public int port() {
        return port;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** All that was printed so far. */
    public String output() throws IOException {
        return process.log();
    }

    /** All memory that the process occupies: heap, buffers, threads, code. Known on Linux; elsewhere it is -1. */
    public long residentBytes() throws IOException {
        Path status = Path.of("/proc", Long.toString(pid()), "status");
        if (!Files.exists(status)) {
            return -1;
        }
        Matcher line = RESIDENT.matcher(Files.readString(status));
        return line.find() ? 1024 * Long.parseLong(line.group(1)) : -1;
    }

    /** Asks the node to stop, as {@code kill} does. */
    public void terminate() {
        process.stop();
    }

    /** Waits until the process is gone, and returns its exit code. */
    public int awaitExit() throws InterruptedException {
        if (!process.process().waitFor(60, TimeUnit.SECONDS)) {
            throw new AssertionError("the process does not stop");
        }
        return process.awaitExit();
    }

    /** As {@code kill -9}: no shutdown hook runs, nothing is flushed. */
    public void kill() {
        process.kill();
        close();
    }

    /** Kills the node. Fails on an unplanned exit, a broken invariant, a leaked buffer or an undeclared error. */
    @Override
    public void close() {
        Path folder = process.judge.newFolder();
        try {
            NodeJudge.assertNone(process.examine(folder, "node"), folder);
        } finally {
            process.kill();
        }
    }
}
