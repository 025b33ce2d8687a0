// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The file {@code node.stamp}, which a node that has served keeps in each log directory, and in the folder of its metadata log.
 * Its generation grows with each start and stop, so an old copy of one directory stands out among the others.
 *
 * <p>A new generation is written to all directories before it becomes their minimum. So a crash between two files makes no
 * directory look old.
 *
 * @param voterId the directory id under which the node is a member of the metadata log
 * @param metadataDir the directory that had the metadata log
 * @param minGeneration the generation that all directories are known to have reached
 * @param withoutLogs the ids of the log directories that had no partition when the node stopped; empty while it runs
 */
public record StorageStamp(
        String clusterId,
        int nodeId,
        String voterId,
        Path metadataDir,
        long generation,
        long minGeneration,
        List<String> withoutLogs) {

    public static final String FILE = "node.stamp";

    /** Returns the stamp of a directory, or empty if it has none. */
    public static Optional<StorageStamp> read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        Properties values = new Properties();
        try {
            values.load(new StringReader(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)));
            return Optional.of(new StorageStamp(
                    required(values, "cluster.id"),
                    Integer.parseInt(required(values, "node.id")),
                    required(values, "voter.directory.id"),
                    Path.of(required(values, "metadata.log.dir")),
                    Long.parseLong(required(values, "generation")),
                    Long.parseLong(required(values, "min.generation")),
                    Stream.of(required(values, "without.logs").split(","))
                            .filter(id -> !id.isEmpty())
                            .toList()));
        } catch (IllegalArgumentException damaged) {
            throw new IOException(
                    file + " is damaged (" + damaged.getMessage() + "). Delete it; the node writes it again.", damaged);
        }
    }

    private static String required(Properties values, String key) {
        String value = values.getProperty(key);
        if (value == null) {
            throw new IllegalArgumentException("it has no " + key);
        }
        return value;
    }

    /** Writes this stamp to all directories, and then makes its generation their minimum. */
    public void writeTo(List<Path> dirs) throws IOException {
        for (long min : List.of(minGeneration, generation)) {
            byte[] text = encode(min);
            for (Path dir : dirs) {
                SyncedFile.write(dir.resolve(FILE), text);
            }
        }
    }

    private byte[] encode(long min) throws IOException {
        Properties values = new Properties();
        values.setProperty("cluster.id", clusterId);
        values.setProperty("node.id", Integer.toString(nodeId));
        values.setProperty("voter.directory.id", voterId);
        values.setProperty("metadata.log.dir", metadataDir.toString());
        values.setProperty("generation", Long.toString(generation));
        values.setProperty("min.generation", Long.toString(min));
        values.setProperty("without.logs", String.join(",", withoutLogs));
        StringWriter text = new StringWriter();
        values.store(text, "Written by Tailrace; not to be edited.");
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
