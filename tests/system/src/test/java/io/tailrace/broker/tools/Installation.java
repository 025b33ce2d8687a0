// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** An unpacked Tailrace in a folder with a space in its name, used by a user other than root. Lines are typed there into a shell. */
final class Installation implements AutoCloseable {

    private static final Path BUILT = Golden.REPOSITORY.resolve("verticles/target");
    private static final List<String> AS_NOBODY =
            List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", "HOME=/tmp");

    private final Path root;
    private final Path home;
    private final boolean isRoot;

    private Installation(Path root) throws IOException {
        this.root = root;
        this.home = root.resolve("my apps/tailrace 1");
        this.isRoot = Files.getOwner(root).getName().equals("root");
    }

    static Installation unpack() throws IOException, InterruptedException {
        Path root = Files.createTempDirectory(
                "tailrace", PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
        Installation installation = new Installation(root);
        for (String part : List.of("bin", "conf")) {
            copy(Golden.REPOSITORY.resolve(part), installation.home.resolve(part));
        }
        Files.delete(installation.home.resolve("bin/build"));
        Files.copy(
                BUILT.resolve("tailrace.jar"),
                installation.home.resolve("tailrace.jar"),
                StandardCopyOption.COPY_ATTRIBUTES);
        copy(BUILT.resolve("lib"), installation.home.resolve("lib"));
        copy(BUILT.resolve("kafka-tools"), installation.home.resolve("kafka-tools"));
        // The JVM passes over an archive that it cannot read. With one there, none is made in the background of the
        // test.
        for (String archive : List.of("tailrace", "tailrace-commands")) {
            installation.markAsCurrent(Files.writeString(installation.archive(archive), "no archive"));
        }
        if (installation.isRoot) {
            assertThat(new ProcessBuilder("chown", "-R", "65534:65534", root.toString())
                            .start()
                            .waitFor())
                    .isZero();
        }
        return installation;
    }

    /** Lets nodes and commands start from the tests' class archive, with far less CPU. Returns the JVM flags that they need. */
    String startQuickly() throws IOException {
        List<String> flags = NodeJvm.lendArchive(archive("tailrace"));
        markAsCurrent(archive("tailrace"));
        Files.delete(archive("tailrace-commands"));
        Files.createLink(archive("tailrace-commands"), archive("tailrace"));
        return String.join(" ", flags);
    }

    private Path archive(String name) {
        return home.resolve(name + "-" + System.getProperty("java.runtime.version") + ".aot");
    }

    private void markAsCurrent(Path archive) throws IOException {
        Files.setLastModifiedTime(archive, Files.getLastModifiedTime(home.resolve("tailrace.jar")));
    }

    Path home() {
        return home;
    }

    /** The exit code and output of a command. */
    record Result(int code, String printed) {}

    /** Types a line, and waits until the command is over. */
    Result type(String line, String input) throws IOException, InterruptedException {
        Path typed = Files.writeString(root.resolve("input"), input);
        Path printed = root.resolve("printed");
        Process process = asUser("sh", "-c", line)
                .redirectInput(typed.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile())
                .start();
        assertThat(process.waitFor(120, TimeUnit.SECONDS)).as(line).isTrue();
        return new Result(process.exitValue(), Files.readString(printed));
    }

    /** Returns a builder for a program that the user starts in {@link #home}. */
    ProcessBuilder asUser(String... words) {
        List<String> command = new ArrayList<>(isRoot ? AS_NOBODY : List.of());
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("TAILRACE_") || name.startsWith("KAFKA_"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        return builder;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from, FileVisitOption.FOLLOW_LINKS)) {
            for (Path path : paths.toList()) {
                Path copy = to.resolve(from.relativize(path).toString());
                Files.createDirectories(copy.getParent());
                Files.copy(path, copy, StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
