// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The configuration and the directories of one node, which a {@link Slip} changes until {@link #undo}. */
final class NodeSetup {

    /** The names of the directories, with commas. The metadata log has none of its own if that name is empty. */
    record Layout(String logDirs, String metadataDir) {

        static final Layout ONE_DISK = new Layout("a", "");
        static final Layout TWO_DISKS = new Layout("a,b", "");
        static final Layout THREE_DISKS = new Layout("a,b", "m");

        List<String> all() {
            return List.of((logDirs + "," + metadataDir).split(","));
        }
    }

    final Layout layout;
    private final Path root;
    private final Map<String, String> original;
    private final Map<String, String> changes = new HashMap<>();
    private final List<String> replaced = new ArrayList<>();

    NodeSetup(Path root, Layout layout, Map<String, String> config) {
        this.root = root;
        this.layout = layout;
        this.original = new HashMap<>(config);
        original.put("log.dirs", paths(layout.logDirs()));
        original.put("metadata.log.dir", layout.metadataDir().isEmpty() ? "" : paths(layout.metadataDir()));
    }

    Path dir(String name) {
        return root.resolve("disks").resolve(name);
    }

    String paths(String names) {
        return Stream.of(names.split(",")).map(it -> dir(it).toString()).collect(Collectors.joining(","));
    }

    /** Returns the settings as pairs of key and value. An empty value removes the key. */
    String[] settings() {
        return all().entrySet().stream()
                .flatMap(it -> Stream.of(it.getKey(), it.getValue()))
                .toArray(String[]::new);
    }

    Map<String, String> config() {
        Map<String, String> config = all();
        config.values().removeIf(String::isEmpty);
        return config;
    }

    private Map<String, String> all() {
        Map<String, String> all = new HashMap<>(original);
        all.putAll(changes);
        return all;
    }

    void set(String key, String value) {
        changes.put(key, value);
    }

    /** Leaves an empty mount point. */
    void unmount(String name) throws IOException {
        Files.move(dir(name), Files.createDirectories(root.resolve("unmounted")).resolve(name));
        Files.createDirectories(dir(name));
        replaced.add(name);
    }

    void replace(String name, Path source) throws IOException {
        unmount(name);
        copy(source.resolve(name), dir(name));
    }

    /** Returns a new copy of all directories. The node must be stopped. */
    Path snapshot(String name) throws IOException {
        copy(root.resolve("disks"), root.resolve(name));
        return root.resolve(name);
    }

    void undo() throws IOException {
        changes.clear();
        for (String name : replaced) {
            delete(dir(name));
            Files.move(root.resolve("unmounted").resolve(name), dir(name));
        }
        replaced.clear();
    }

    /** Returns a hash of each file and directory. */
    Map<Path, Integer> contents() throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        for (Path file : walk(root.resolve("disks"))) {
            hashes.put(file, Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file)));
        }
        return hashes;
    }

    static void copy(Path from, Path to) throws IOException {
        for (Path file : walk(from)) {
            Path target = to.resolve(from.relativize(file));
            if (Files.isDirectory(file)) {
                Files.createDirectories(target);
            } else {
                Files.copy(file, target);
            }
        }
    }

    static void delete(Path dir) throws IOException {
        for (Path file : walk(dir).reversed()) {
            Files.delete(file);
        }
    }

    private static List<Path> walk(Path dir) throws IOException {
        try (Stream<Path> files = Files.walk(dir)) {
            return files.toList();
        }
    }
}
