// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.records.TroubledTopics;
import io.tailrace.support.Command;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** A producer of some other make as a process: it gets numbers by its standard input, a line each, and prints the result of each. */
final class ProcessWriter implements TroubledTopics.Writer {

    private final String topic;
    private final boolean isPromised;
    private final Path output;
    private final Process process;
    private final AtomicInteger next = new AtomicInteger();
    private final CompletableFuture<Void> feeding;
    private volatile boolean ending;

    /**
     * @param isPromised whether all that is acknowledged must be there; else it is enough that the producer goes on
     * @param command that writes to {@code topic} the numbers that it gets
     */
    ProcessWriter(Path dir, String topic, boolean isPromised, List<String> command) throws IOException {
        this.topic = topic;
        this.isPromised = isPromised;
        this.output = dir.resolve(topic + ".out");
        this.process = Command.of(command).start(output);
        this.feeding = CompletableFuture.runAsync(this::feed, task -> new Thread(task).start());
    }

    private void feed() {
        try (OutputStream lines = process.getOutputStream()) {
            while (!ending) {
                lines.write((next.getAndIncrement() + "\n").getBytes(UTF_8));
                lines.flush();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(topic + ": the producer has ended by itself", e);
        }
    }

    @Override
    public String topic() {
        return topic;
    }

    @Override
    public int next() {
        return next.get();
    }

    @Override
    public void end() {
        ending = true;
        try {
            feeding.join();
            process.onExit().orTimeout(120, TimeUnit.SECONDS).join();
        } finally {
            process.destroyForcibly();
        }
    }

    @Override
    public void check(int from, List<Integer> found) {
        if (!isPromised) {
            return;
        }
        Set<Integer> missing = new HashSet<>();
        for (int value = from; value < next.get(); value++) {
            missing.add(value);
        }
        found.forEach(missing::remove);
        for (String line : lines()) {
            String[] words = line.split(" ", 3);
            if (words[0].equals("failed")) {
                missing.remove(Integer.valueOf(words[1]));
            }
        }
        assertThat(missing).as("%s: not there, and nobody was told", topic).isEmpty();
    }

    private List<String> lines() {
        try {
            return Files.readAllLines(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
