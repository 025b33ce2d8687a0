// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Describes the test environment for the report. */
public final class MachineFacts {

    private static final int SYNCS = 500;
    private static final int SYNCED_BYTES = 4096;

    private MachineFacts() {}

    /** Describes the cores, memory, operating system and Java version. */
    public static String machine() throws IOException {
        int cores = Runtime.getRuntime().availableProcessors();
        return String.join(
                ", ",
                cores
                        + (cores == 1 ? " core" : " cores")
                        + value("/proc/cpuinfo", "model name")
                                .map(" of "::concat)
                                .orElse(""),
                gibibytes("MemTotal").map(total -> total + " GiB").orElse("memory unknown"),
                System.getProperty("os.name") + " " + System.getProperty("os.version"),
                "Java " + System.getProperty("java.runtime.version"));
    }

    /** Returns an entry of {@code /proc/meminfo} in GiB, or empty if it is not available. */
    static Optional<Long> gibibytes(String key) throws IOException {
        return value("/proc/meminfo", key).map(kib -> Long.parseLong(kib.replaceAll("[^0-9]", "")) >> 20);
    }

    private static Optional<String> value(String file, String key) throws IOException {
        Path path = Path.of(file);
        if (!Files.isReadable(path)) {
            return Optional.empty();
        }
        return Files.readAllLines(path).stream()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .map(line -> line.substring(line.indexOf(':') + 1).strip());
    }

    /** Describes a directory's file system for the report, with the measured time of an fdatasync of 4 KiB. */
    public static String disk(Path folder) throws IOException {
        Path file = folder.resolve("synced");
        long[] tookNs = new long[SYNCS];
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < SYNCS; i++) {
                channel.write(ByteBuffer.allocate(SYNCED_BYTES));
                long startNs = System.nanoTime();
                channel.force(false);
                tookNs[i] = System.nanoTime() - startNs;
            }
        } finally {
            Files.deleteIfExists(file);
        }
        Arrays.sort(tookNs);
        return String.format(
                Locale.ROOT,
                "%s, fdatasync of 4 KiB takes %.2f ms (median of %d)",
                Files.getFileStore(folder).type(),
                tookNs[SYNCS / 2] / 1e6,
                SYNCS);
    }

    /** Describes the commit of a checkout, and whether it has local changes. */
    static String commit(Path home) throws IOException, InterruptedException {
        if (!Files.exists(home.resolve(".git"))) {
            return "no checkout";
        }
        String commit = git(home, "rev-parse", "--short=12", "HEAD");
        return commit.isEmpty()
                ? "commit unknown"
                : "commit " + commit
                        + (git(home, "status", "--porcelain", "-uno").isEmpty() ? "" : " with changes");
    }

    private static String git(Path home, String... words) throws InterruptedException {
        List<String> command = new java.util.ArrayList<>(List.of("git", "-C", home.toString()));
        command.addAll(List.of(words));
        try {
            Process git = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return git.waitFor() == 0 ? output : "";
        } catch (IOException noGit) {
            return "";
        }
    }
}
