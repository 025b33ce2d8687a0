// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A new control group of Linux, with one controller. It needs root. */
record Cgroup(Path folder) implements Closeable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    /** In version 2, a group with processes cannot give controllers to children, so the parent is the root there. */
    private static Path parent(String controller) throws IOException {
        return Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields[1].equals(controller))
                .map(fields -> ROOT.resolve(controller + fields[2]))
                .findFirst()
                .orElse(ROOT);
    }

    static boolean isAvailable(String controller) throws IOException {
        Path parent = parent(controller);
        Path enabled = parent.resolve("cgroup.subtree_control");
        return Files.isWritable(parent)
                && (!parent.equals(ROOT)
                        || (Files.exists(enabled) && Files.readString(enabled).contains(controller)));
    }

    static Cgroup create(String controller) throws IOException {
        return new Cgroup(Files.createTempDirectory(parent(controller), "tailrace-test-"));
    }

    /** Returns the first of these files that exists, as their names differ between the versions. */
    Path file(String... names) {
        return Stream.of(names)
                .map(folder::resolve)
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
    }

    /** Moves the remaining processes to the parent, and removes the group. */
    @Override
    public void close() {
        eventually(() -> {
            for (String pid : Files.readAllLines(file("cgroup.procs"))) {
                Files.writeString(folder.resolveSibling("cgroup.procs"), pid);
            }
            Files.delete(folder);
        });
    }
}
