// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench.local;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts a Tailrace node from its jar, with the flags that {@code bin/tailrace} gives the JVM.
 *
 * @param program {@code tailrace.jar} beside its libraries, or a class path
 * @param home the folder that has {@code bin/jvm}
 */
record TailraceNode(String program, Path home) {

    private static final String MAIN = "io.tailrace.broker.Main";
    private static final int AOT_CACHE = 25;

    /** Returns a node of the running build. */
    static TailraceNode ours() {
        return new TailraceNode(System.getProperty("java.class.path"), ourHome());
    }

    /** Returns a node of another build. It uses that build's JVM flags if the jar is in a checkout or distribution. */
    static TailraceNode of(String program) {
        if (program.contains(File.pathSeparator)) {
            return new TailraceNode(program, ourHome());
        }
        Path real = Path.of(program).toAbsolutePath().normalize();
        if (!Files.isRegularFile(real)) {
            throw new IllegalArgumentException("there is no " + real);
        }
        Path home = Stream.of("..", "../../..")
                .map(up -> real.resolve(up).normalize())
                .filter(TailraceNode::hasFlags)
                .findFirst()
                .orElseGet(TailraceNode::ourHome);
        return new TailraceNode(real.toString(), home);
    }

    static Path ourHome() {
        return Path.of(System.getProperty("tailrace.home", "."))
                .toAbsolutePath()
                .normalize();
    }

    private static boolean hasFlags(Path home) {
        return Files.isRegularFile(home.resolve("bin/jvm/broker"));
    }

    /** Returns the start command. The node keeps its logs in {@code data}, below the working directory. */
    List<String> command(int port) throws IOException {
        List<String> command = new ArrayList<>(List.of(java()));
        if (hasFlags(home)) {
            command.add("@" + home.resolve("bin/jvm/common"));
            command.add("@" + home.resolve("bin/jvm/broker"));
        }
        int java = Runtime.version().feature();
        if (java >= 23) {
            command.add("--sun-misc-unsafe-memory-access=allow");
        }
        if (java >= AOT_CACHE) {
            command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining"));
        }
        if (program.endsWith(".jar") && !program.contains(File.pathSeparator)) {
            command.addAll(archive(Path.of(program)));
            command.addAll(List.of("-jar", program));
        } else {
            command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-cp", program, MAIN));
        }
        command.addAll(List.of(
                "start", "-o", "listeners=PLAINTEXT://localhost:" + port, "-o", "http.port=0", "-o", "log.dirs=data"));
        return command;
    }

    static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    /** Returns the flags for the launcher's class archive, if it matches this Java version and this jar. */
    private static List<String> archive(Path jar) throws IOException {
        boolean isAot = Runtime.version().feature() >= AOT_CACHE;
        Path archive = jar.resolveSibling(
                "tailrace-" + System.getProperty("java.runtime.version") + (isAot ? ".aot" : ".jsa"));
        if (!Files.exists(archive) || !Files.getLastModifiedTime(archive).equals(Files.getLastModifiedTime(jar))) {
            return List.of();
        }
        return isAot
                ? List.of("-XX:AOTCache=" + archive, "-Xlog:aot*=off")
                : List.of("-XX:SharedArchiveFile=" + archive, "-Xlog:cds*=off");
    }
}
