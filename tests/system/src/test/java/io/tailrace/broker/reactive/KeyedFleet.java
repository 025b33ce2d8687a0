// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Command;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/** Processes of {@link KeyedService}, and the model that checks their journal. The orders of each key count from 0. */
final class KeyedFleet implements AutoCloseable {

    private static final List<String> FLAGS =
            List.of("-Xmx128m", "-XX:+ExitOnOutOfMemoryError", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private final Path dir;
    private final String bootstrap;
    private final List<String> work;
    private final Path journal;
    private final Map<String, Process> running = new TreeMap<>();
    private final Map<String, Integer> nextByKey = new HashMap<>();
    private final Map<String, String> callByKey = new HashMap<>();
    private final Set<String> workers = new HashSet<>();
    private final List<String> repeats = new ArrayList<>();
    private long position;
    private int finished;

    KeyedFleet(Path dir, String bootstrap, int workMs, String mode) throws IOException {
        this.dir = dir;
        this.bootstrap = bootstrap;
        this.work = List.of(Integer.toString(workMs), mode);
        this.journal = Files.createFile(dir.resolve("journal"));
    }

    /** Starts an instance of this build, which waits for {@link #join}. */
    void launch(String name) throws IOException {
        launch(name, NodeJvm.program(FLAGS, KeyedService.class.getName()));
    }

    void launch(String name, String classPath) throws IOException {
        List<String> command = new ArrayList<>(List.of(Command.jdkTool("java")));
        command.addAll(FLAGS);
        command.addAll(List.of("-cp", classPath, KeyedService.class.getName()));
        launch(name, command);
    }

    private void launch(String name, List<String> command) throws IOException {
        command.addAll(List.of(bootstrap, journal.toString(), name));
        command.addAll(work);
        running.put(name, Command.of(command).start(dir.resolve(name)));
        await(() -> Files.readString(dir.resolve(name)).contains("waiting for the input"));
    }

    void join(String name) throws IOException {
        running.get(name).getOutputStream().close();
    }

    void stop(String name) {
        running.get(name).destroy();
        assertThat(running.get(name).onExit()).succeedsWithin(TIMEOUT);
        running.remove(name);
    }

    void stopAll() throws IOException {
        List.copyOf(running.keySet()).forEach(this::stop);
        check();
        assertThat(callByKey).as("calls that never ended").isEmpty();
    }

    /** Waits until this many different orders are finished. The timeout applies to each step of progress. */
    void awaitFinished(int count) {
        while (finished < count) {
            int before = finished;
            await(() -> finished > before);
        }
    }

    /** Returns the number of different orders that were finished at the last check. */
    int finished() {
        return finished;
    }

    /** Lets ten keys fall behind the others, or catch up. */
    void setSlow(boolean isSlow) throws IOException {
        if (isSlow) {
            Files.createFile(dir.resolve("slow"));
        } else {
            Files.deleteIfExists(dir.resolve("slow"));
        }
    }

    boolean hasWorked(String name) {
        return workers.contains(name);
    }

    /** Returns the calls for orders that were already finished. */
    List<String> repeats() {
        return repeats;
    }

    private void await(Callable<Boolean> condition) {
        until(() -> {
            for (Map.Entry<String, Process> it : running.entrySet()) {
                if (!it.getValue().isAlive()) {
                    throw new AssertionError(it.getKey() + " has ended: " + Files.readString(dir.resolve(it.getKey())));
                }
            }
            check();
            return condition.call();
        });
    }

    private void check() throws IOException {
        try (InputStream in = Files.newInputStream(journal)) {
            in.skipNBytes(position);
            String text = new String(in.readAllBytes(), UTF_8);
            String wholeLines = text.substring(0, text.lastIndexOf('\n') + 1);
            position += wholeLines.length();
            wholeLines.lines().forEach(this::check);
        }
    }

    private void check(String line) {
        String[] words = line.split(" ", -1);
        String key = words[2];
        int order = Integer.parseInt(words[3]);
        int next = nextByKey.getOrDefault(key, 0);
        if (words[0].equals("begin")) {
            assertThat(callByKey.put(key, line))
                    .as("the call that overlaps '%s'", line)
                    .isNull();
            assertThat(order).as("'%s' skips an order", line).isLessThanOrEqualTo(next);
            workers.add(words[1]);
            return;
        }
        callByKey.remove(key);
        if (order < next) {
            repeats.add(line);
        } else {
            nextByKey.put(key, next + 1);
            finished++;
        }
    }

    @Override
    public void close() {
        running.values().forEach(process -> process.destroyForcibly().onExit().join());
    }
}
