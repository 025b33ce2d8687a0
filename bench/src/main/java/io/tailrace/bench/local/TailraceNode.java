// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Programs;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts a Tailrace node from its jar, with the flags that {@code bin/tailrace} gives the JVM on this machine.
 *
 * @param program the path of a {@code tailrace.jar} that lies beside its libraries, or a class path
 * @param home the folder that has {@code bin/jvm}
 * @param isUnsynced true if it promises only what Kafka does by default: it neither syncs appends, nor uses TLS between
 *     nodes
 */
public record TailraceNode(String program, Path home, boolean isUnsynced) implements Build {

    private static final String MAIN = "io.tailrace.broker.Main";
    private static final String SIZE_FLAGS = "--size-flags";
    /** Matches a default that {@code bin/tailrace} exports for the C library. Builds differ in these. */
    private static final Pattern MALLOC_SETTING = Pattern.compile("(MALLOC_\\w+):-(\\d+)");

    private static final String SECRET = UUID.randomUUID().toString();

    /** Returns the Tailrace build that this process runs from. */
    public static TailraceNode ours() {
        return new TailraceNode(System.getProperty("java.class.path"), ourHome(), false);
    }

    /**
     * Finds the build that the user has named.
     *
     * @throws IllegalArgumentException if the location has no Tailrace
     */
    public static TailraceNode find(String location, PrintStream err) throws IOException, InterruptedException {
        // Build.find would download Kafka for these names.
        boolean isKafka = location.equals(OwnBrokers.KAFKA) || location.equals(OwnBrokers.DURABLE_KAFKA);
        if (!isKafka && Build.find(location, err) instanceof TailraceNode node) {
            return node;
        }
        throw new IllegalArgumentException(location + " is Apache Kafka, which has no gateway");
    }

    TailraceNode unsynced() {
        return new TailraceNode(program, home, true);
    }

    /**
     * Returns the Tailrace build at the given jar or class path. If the jar is in a checkout or distribution, nodes use
     * the JVM flags from there.
     */
    static TailraceNode of(String program) {
        if (program.contains(File.pathSeparator)) {
            return new TailraceNode(program, ourHome(), false);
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
        return new TailraceNode(real.toString(), home, false);
    }

    static Path ourHome() {
        return Path.of(System.getProperty("tailrace.home", "."))
                .toAbsolutePath()
                .normalize();
    }

    private static boolean hasFlags(Path home) {
        return Files.isRegularFile(home.resolve("bin/jvm/broker"));
    }

    @Override
    public String defaultName() {
        return isUnsynced ? "unsynced Tailrace" : "peer";
    }

    @Override
    public String description() throws IOException, InterruptedException {
        boolean isCheckout = isInHome() && Files.exists(home.resolve(".git"));
        String build = isCheckout || program.equals(ours().program) ? MachineFacts.commit(home) : program;
        return build + (isUnsynced ? ", but it does not sync appends or use TLS between nodes" : "");
    }

    private boolean isInHome() {
        return !program.contains(File.pathSeparator)
                && Path.of(program).toAbsolutePath().startsWith(home);
    }

    /** Returns the shell words that run a command of this build: its launcher if it has one, which chooses the JVM's flags. */
    public String command() {
        Path script = home.resolve("bin/tailrace");
        // The launcher cannot create this cache, so it does not build a class archive during the measurement.
        Stream<String> words = isInHome() && Files.isRegularFile(script)
                ? Stream.of(
                        "env",
                        "JAVA_HOME=" + System.getProperty("java.home"),
                        "CACHE_DIRECTORY=/dev/null",
                        script.toString())
                : Stream.of(
                        java(), "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED", "-cp", program, MAIN);
        return words.map(StartScript::quoted).collect(Collectors.joining(" "));
    }

    @Override
    public String prepare(Path folder, Layout layout, int id, Map<String, String> settings, CoreSplit cores)
            throws IOException, InterruptedException {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("listeners", layout.listeners(id));
        all.put("http.port", "0");
        all.put("log.dirs", "data");
        if (layout.isCluster()) {
            all.put("node.id", Integer.toString(id));
            all.put("cluster.listener", Layout.HOST + ":" + layout.peerPort(id));
            all.put("cluster.advertised.host", layout.peerHost());
            all.put("cluster.secret", SECRET);
            all.put(
                    "controller.quorum.bootstrap.servers",
                    layout.join(peer -> layout.peerHost() + ":" + layout.peerPort(peer)));
        }
        all.putAll(settings);
        if (isUnsynced) {
            all.put("log.flush.interval.messages", Long.toString(Long.MAX_VALUE));
            all.put("cluster.tls", "off");
        }
        List<String> command = new ArrayList<>(cores.prefix());
        command.addAll(launcher(cores));
        command.add("start");
        all.forEach((key, value) -> command.addAll(List.of("-o", key + "=" + value)));
        return StartScript.of(folder, "", command);
    }

    /**
     * Returns the java command without the program's arguments. It bypasses {@code bin/tailrace}, which would build a
     * class archive during the measurement.
     */
    private List<String> launcher(CoreSplit cores) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("env"));
        Path script = home.resolve("bin/tailrace");
        if (Files.isRegularFile(script)) {
            MALLOC_SETTING
                    .matcher(Files.readString(script))
                    .results()
                    .forEach(setting -> command.add(setting.group(1) + "=" + setting.group(2)));
        }
        command.add(java());
        if (hasFlags(home)) {
            command.add("@" + home.resolve("bin/jvm/common"));
            command.add("@" + home.resolve("bin/jvm/broker"));
            command.addAll(sizeFlags(script, cores));
        }
        command.addAll(List.of("-XX:TrimNativeHeapInterval=10000", "-Xlog:trimnative=off"));
        command.add("--sun-misc-unsafe-memory-access=allow");
        command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining", "-XX:-AOTAdapterCaching"));
        command.add("-XX:-AOTStubCaching");
        if (program.endsWith(".jar") && !program.contains(File.pathSeparator)) {
            command.addAll(archive(Path.of(program)));
            command.addAll(List.of("-jar", program));
        } else {
            command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-cp", program, MAIN));
        }
        return command;
    }

    /** Returns the heap, buffers and collector that the launcher chooses for these cores. Before 0.6.0, the flag files had them. */
    private static List<String> sizeFlags(Path script, CoreSplit cores) throws IOException, InterruptedException {
        if (!Files.isRegularFile(script) || !Files.readString(script).contains(SIZE_FLAGS)) {
            return List.of();
        }
        List<String> command = new ArrayList<>(cores.prefix());
        // The variables of this process are meant for the load.
        command.addAll(List.of("env", "-i", "PATH=" + System.getenv("PATH"), "sh", script.toString(), SIZE_FLAGS));
        return Programs.run(command.toArray(String[]::new)).lines().toList();
    }

    static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    /**
     * Returns the JVM flags that use the class-data archive which {@code bin/tailrace} has built. Returns none if there
     * is no archive for this Java version and this jar.
     */
    private static List<String> archive(Path jar) throws IOException {
        Path archive = jar.resolveSibling("tailrace-" + System.getProperty("java.runtime.version") + ".aot");
        if (!Files.exists(archive) || !Files.getLastModifiedTime(archive).equals(Files.getLastModifiedTime(jar))) {
            return List.of();
        }
        return List.of("-XX:AOTCache=" + archive, "-Xlog:aot*=off");
    }
}
