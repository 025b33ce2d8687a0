// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.tls.BoringSsl;
import io.tailrace.broker.tls.TlsEngine;
import io.tailrace.protocol.record.Codecs;
import io.vertx.core.transport.Transport;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.CompressionType;
import org.jspecify.annotations.Nullable;

/**
 * Finds a directory for native libraries where the temporary one is read-only or mounted {@code noexec}. Snappy, zstd,
 * BoringSSL and epoll unpack a library from their jar before they load it. LZ4 has no setting for the
 * directory, and falls back to Java code.
 */
public final class NativeLibraries {

    private static final List<String> DIRECTORY_PROPERTIES =
            List.of("org.xerial.snappy.tempdir", "ZstdTempFolder", "io.netty.native.workdir");

    /** The volume of the container image. With a read-only root, commands may write nowhere else. */
    private static final File IMAGE_VOLUME = new File("/var/lib/tailrace");

    /** The directory that this class has put into the properties, if any. */
    private static @Nullable File chosen;

    private NativeLibraries() {}

    /** Directs the libraries to a cache directory of the user, if they need it. Call it before any of them loads. */
    public static void chooseDirectory() {
        if (isUsable(temporary())) {
            return;
        }
        String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
        for (String name : List.of(
                System.getenv().getOrDefault("TMPDIR", ""),
                System.getenv().getOrDefault("CACHE_DIRECTORY", ""),
                System.getenv().getOrDefault("XDG_CACHE_HOME", home + "/.cache") + "/tailrace")) {
            File dir = new File(name);
            if (dir.isAbsolute() && (dir.isDirectory() || dir.mkdirs()) && isUsable(dir)) {
                use(dir);
                return;
            }
        }
        if (isUsable(IMAGE_VOLUME)) {
            use(IMAGE_VOLUME);
        }
    }

    /** Returns advice for a command that has failed, if no directory can hold the libraries. */
    static Optional<String> advice() {
        return chosen != null || isUsable(temporary())
                ? Optional.empty()
                : Optional.of("Snappy and zstd cannot load from " + temporary()
                        + ". If you need them, set TMPDIR to a directory that is writable and not mounted noexec");
    }

    /** Deletes this process's copy of Snappy from the chosen directory. Snappy does that only at an orderly exit. */
    static void deleteUnpacked() {
        File dir = chosen;
        Path maps = Path.of("/proc/self/maps");
        if (dir == null || !Files.exists(maps)) {
            return;
        }
        try {
            for (String line : Files.readAllLines(maps, StandardCharsets.ISO_8859_1)) {
                if (line.endsWith("-libsnappyjava.so")) {
                    Files.deleteIfExists(dir.toPath().resolve(line.substring(line.lastIndexOf('/') + 1)));
                }
            }
        } catch (IOException e) {
            System.err.println("tailrace: cannot delete Snappy's library in " + dir + ": " + e);
        }
    }

    /**
     * Loads the libraries of a node whose temporary directory is unusable, if need be from a data directory. It deletes
     * their files at once, as a killed node would leave them there for good.
     *
     * @return a warning if a codec cannot load
     */
    static Optional<String> load(BrokerConfig config) throws IOException {
        if (isUsable(temporary())) {
            return Optional.empty();
        }
        Optional<File> parent = Stream.concat(
                        Stream.ofNullable(chosen),
                        config.storage().dirs().stream().map(NativeLibraries::existing))
                .filter(NativeLibraries::isUsable)
                .findFirst();
        if (parent.isEmpty()) {
            return loadAll(config);
        }
        Path dir = Files.createTempDirectory(parent.get().toPath(), ".native");
        try {
            use(dir.toFile());
            return loadAll(config);
        } finally {
            // Windows does not delete a loaded library, which is no reason to stop.
            Stream.ofNullable(dir.toFile().listFiles()).flatMap(Stream::of).forEach(File::delete);
            dir.toFile().delete();
        }
    }

    private static Optional<String> loadAll(BrokerConfig config) {
        // A node without TLS loads it too, because it may get such a listener while it runs.
        if (config.cluster().tls().engine() != TlsEngine.JVM
                || config.security().tls().values().stream().anyMatch(tls -> tls.engine() != TlsEngine.JVM)) {
            Optional<String> unused = BoringSsl.load(); // each port that wants it reports a failure
        }
        if (Transport.EPOLL != null) {
            boolean unused = Transport.EPOLL.available(); // loads it; Vert.x falls back to NIO
        }
        List<CompressionType> failed = new ArrayList<>(List.of(CompressionType.values()));
        failed.removeIf(type -> Codecs.loadFailure(type) == null);
        if (failed.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("this node cannot read or write batches of "
                + failed.stream().map(type -> type.name).collect(Collectors.joining(", "))
                + ": their native libraries load neither from " + temporary() + " nor from log.dirs. Set TMPDIR to a"
                + " directory that is writable and not mounted noexec");
    }

    /** Keeps the properties that the operator has set. */
    private static void use(File dir) {
        for (String property : DIRECTORY_PROPERTIES) {
            String value = System.getProperty(property);
            if (value == null || new File(value).equals(chosen)) {
                System.setProperty(property, dir.getPath());
            }
        }
        chosen = dir;
    }

    private static File temporary() {
        return new File(System.getProperty("java.io.tmpdir"));
    }

    /** Returns the directory or its nearest existing parent. A missing data directory may mean an unmounted disk. */
    private static File existing(Path dir) {
        Path parent = dir.getParent();
        return parent == null || Files.exists(dir) ? dir.toFile() : existing(parent);
    }

    /** Returns true if a new file in the directory can be executed. Every command asks, so it avoids SecureRandom. */
    private static boolean isUsable(File dir) {
        File probe = new File(dir, ".native".concat(Long.toString(System.nanoTime())));
        try {
            if (!probe.createNewFile()) {
                return false;
            }
        } catch (IOException e) {
            return false;
        }
        probe.setExecutable(true);
        boolean isExecutable = probe.canExecute();
        probe.delete();
        return isExecutable;
    }
}
