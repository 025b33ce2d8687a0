// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.support.Command;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * How tests start a JVM of its own: on the jars that Maven has packaged, with an archive of its classes, loaded and linked, as the launcher has one
 * (docs/decisions/0016). Tests start some hundred, and on class directories each takes five times as much of the processor. Where nothing is
 * packaged, as in an IDE, the class path of the test will do; where no archive can be made, the JVM does without.
 */
public final class NodeJvm {

    private static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";
    private static final String AOT_CACHE = "-XX:AOTCache=";

    /** The JVM flags of a test node, unless the test is about the heap. Tests are too short to profit from the optimizing compiler. */
    public static final List<String> SMALL = withHeap("256m");

    /** Makes the leak detection track every buffer. Nodes with the flags of {@link #SMALL} do so by default. */
    public static final String TRACK_ALL_BUFFERS = "-Dio.netty.leakDetection.samplingInterval=1";

    /** The jar that the build has packaged before the tests. Other jars in its directory may be stale. */
    private static final String PACKAGED = System.getProperty("tailrace.test.jar", "");

    private static final String MAIN = "io.tailrace.broker.Main";

    /** The jar's manifest grants this to {@code java -jar} only. Without it, nodes never use {@code syncfs}. */
    private static final List<String> ACCESS =
            List.of("--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--enable-native-access=ALL-UNNAMED");

    /** As in {@code bin/jvm}. The archive keeps its address, so that all nodes share its pages. */
    private static final List<String> QUICK_START = List.of(
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:ArchiveRelocationMode=0",
            "-Djdk.reflect.useNativeAccessorOnly=true",
            "-Dio.netty.tryReflectionSetAccessible=true");

    /** Turns on the leak detection, which Vert.x otherwise turns off. A node with this flag runs a {@link NodeProbe}. */
    static final String PROBED = "-Dio.netty.leakDetection.level=simple";

    private static final List<String> CHECKS = List.of("-ea:io.tailrace...", PROBED);

    /** The recording shares the cores with the first tests. If it is given up, all later nodes start slowly. */
    private static final long TIMEOUT_S = 360;

    /** The JVM's flags for the archive, once it is known whether there is one; guarded by the class. */
    private static List<String> archive;

    private NodeJvm() {}

    /** Returns the JVM flags of a test node with a heap of the given size, such as {@code 2g}, and with further flags. */
    public static List<String> withHeap(String size, String... others) {
        return Stream.concat(Stream.of("-Xmx" + size, "-XX:+UseSerialGC", QUICK_COMPILER), Stream.of(others))
                .toList();
    }

    /** Returns the command that runs {@code tailrace} with these JVM flags, and with all checks. The caller appends the arguments. */
    public static List<String> tailrace(List<String> flags) {
        return checked(flags, NodeProbe.class);
    }

    /** Like {@link #tailrace}, with a main class that calls {@link NodeProbe#main}. */
    static List<String> checked(List<String> flags, Class<?> main) {
        List<String> all = new ArrayList<>(CHECKS);
        if (flags.equals(SMALL)) {
            // Each tracked buffer keeps a stack trace on the heap, so tests with their own limits keep Netty's
            // sampling.
            all.add(TRACK_ALL_BUFFERS);
        }
        all.addAll(flags);
        return withNodeLog(program(all, main.getName()));
    }

    /** Like {@link #tailrace}, but without the assertions and leak detection that would distort a measurement. */
    public static List<String> measured(List<String> flags) {
        return withNodeLog(command(flags, PACKAGED, MAIN));
    }

    private static List<String> withNodeLog(List<String> command) {
        if (PACKAGED.isEmpty()) {
            command.add(1, "-Dlogback.configurationFile=logback.xml"); // the tests' configuration would take its place
        }
        return command;
    }

    /** Returns the command that runs a test program with these JVM flags. The caller appends the arguments. */
    public static List<String> program(List<String> flags, String mainClass) {
        // Any entries may follow the archived part of the class path.
        String tests = Path.of("target", "test-classes").toAbsolutePath().toString();
        return command(flags, PACKAGED + File.pathSeparator + tests, mainClass);
    }

    private static List<String> command(List<String> flags, String packaged, String mainClass) {
        List<String> command = new ArrayList<>();
        command.add(java());
        command.addAll(flags);
        command.addAll(ACCESS);
        if (PACKAGED.isEmpty()) {
            command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        } else {
            command.addAll(archive());
            command.addAll(List.of("-cp", packaged));
        }
        command.add(mainClass);
        return command;
    }

    /**
     * Puts the tests' class archive where a launcher looks for its own, and returns the JVM flags that it needs. Without
     * an archive, nothing is copied.
     */
    public static List<String> lendArchive(Path target) throws IOException {
        for (String flag : PACKAGED.isEmpty() ? List.<String>of() : archive()) {
            if (flag.startsWith(AOT_CACHE)) {
                Files.copy(Path.of(flag.substring(AOT_CACHE.length())), target, StandardCopyOption.REPLACE_EXISTING);
            }
        }
        return Stream.concat(ACCESS.stream(), Stream.of(QUICK_COMPILER)).toList();
    }

    private static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    private static synchronized List<String> archive() {
        if (archive == null) {
            archive = archiveOf(Path.of(PACKAGED));
        }
        return archive;
    }

    /** Records the class archive once for each build, with a node that serves briefly. */
    private static List<String> archiveOf(Path jar) {
        Path file = jar.resolveSibling("tests.aot");
        try {
            if (Files.notExists(file) || file.toFile().lastModified() < builtAtMs(jar)) {
                Files.deleteIfExists(file); // classes of another build cause obscure failures
                record(jar, "-XX:AOTCacheOutput=" + file);
            }
            if (Files.notExists(file)) {
                return List.of();
            }
            // As the launcher: a node would otherwise compile the hot methods of the training run at its start.
            List<String> flags = new ArrayList<>(QUICK_START);
            flags.addAll(List.of(AOT_CACHE + file, "-XX:-AOTReplayTraining", "-Xlog:aot*=off"));
            return flags;
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Maven leaves the jar as it is if only a library has changed. */
    private static long builtAtMs(Path jar) throws IOException {
        try (Stream<Path> libraries = Files.list(jar.resolveSibling("lib"))) {
            return Stream.concat(Stream.of(jar), libraries)
                    .mapToLong(it -> it.toFile().lastModified())
                    .max()
                    .orElseThrow();
        }
    }

    private static void record(Path jar, String flag) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(java()));
        command.addAll(SMALL);
        command.addAll(ACCESS);
        command.addAll(QUICK_START);
        command.addAll(List.of(flag, "-cp", jar.toString(), MAIN, "warm-up"));
        Path log = jar.resolveSibling("tests-archive.log");
        Process recording = Command.of(command).start(log);
        if (!recording.waitFor(TIMEOUT_S, TimeUnit.SECONDS)) {
            recording.destroyForcibly().waitFor();
        } else if (recording.exitValue() == 0) {
            return;
        }
        System.out.println("nodes start without an archive of their classes: " + Files.readString(log));
    }
}
