// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** The brokers that were started from one installation, and that the current user may stop. */
public final class RunningBrokers {

    /** Slightly longer than a broker's maximum shutdown time. */
    private static final long STOP_TIMEOUT_S = 95;

    /** On Windows, Java cannot read the arguments of other processes. */
    private static final boolean IS_WINDOWS =
            System.getProperty("os.name").toLowerCase(Locale.ROOT).startsWith("windows");

    private static final Path MARKS = Path.of(System.getProperty("java.io.tmpdir"));
    private static final String MARK = "tailrace-broker-";

    private RunningBrokers() {}

    /** On Windows, writes a marker file with this process's id and installation, so that {@link #stop} can find it. */
    public static void announce() throws IOException {
        if (IS_WINDOWS) {
            announce(MARKS, home());
        }
    }

    static void announce(Path marks, Path home) throws IOException {
        ProcessHandle self = ProcessHandle.current();
        Path mark = marks.resolve(MARK + self.pid());
        mark.toFile().deleteOnExit();
        Files.writeString(mark, mark(self, home));
    }

    /** Returns the marker's content. It includes the start time, because process ids are reused. */
    private static String mark(ProcessHandle process, Path home) {
        return process.info().startInstant().map(Object::toString).orElse("") + " " + home;
    }

    public static Path home() {
        return Path.of(System.getProperty("tailrace.home", "."));
    }

    /** Stops the installation's brokers and waits for them to exit. Returns the exit code. */
    public static int stop(Path home) throws IOException, InterruptedException {
        List<ProcessHandle> running = (IS_WINDOWS ? announced(MARKS, home) : started(home)).toList();
        if (running.isEmpty()) {
            System.err.println("No broker of " + home + " is running.");
            return 1;
        }
        for (ProcessHandle broker : running) {
            if (!broker.destroy()) {
                throw new UsageException("process " + broker.pid() + " is a broker that this user may not stop");
            }
        }
        for (ProcessHandle broker : running) {
            try {
                broker.onExit().get(STOP_TIMEOUT_S, TimeUnit.SECONDS);
            } catch (TimeoutException | ExecutionException slow) {
                throw new UsageException(
                        "broker " + broker.pid() + " still runs after " + STOP_TIMEOUT_S + " s; see what it logs");
            }
        }
        return 0;
    }

    private static Stream<ProcessHandle> started(Path home) {
        String ofHome = "-Dtailrace.home=" + home;
        return ProcessHandle.allProcesses().filter(process -> process.info()
                .arguments()
                .map(List::of)
                .filter(words ->
                        words.contains(ofHome) && (words.contains("start") || words.contains(KafkaTool.SERVER_START)))
                .isPresent());
    }

    static Stream<ProcessHandle> announced(Path marks, Path home) throws IOException {
        try (Stream<Path> files = Files.list(marks)) {
            return files
                    .filter(file -> file.getFileName().toString().matches(MARK + "[0-9]+"))
                    .flatMap(file -> announcer(file, home).stream())
                    .toList()
                    .stream();
        }
    }

    private static Optional<ProcessHandle> announcer(Path file, Path home) {
        long pid = Long.parseLong(file.getFileName().toString().substring(MARK.length()));
        return ProcessHandle.of(pid).filter(process -> {
            try {
                return Files.readString(file).equals(mark(process, home));
            } catch (IOException gone) {
                return false; // the process deleted its marker on exit
            }
        });
    }
}
