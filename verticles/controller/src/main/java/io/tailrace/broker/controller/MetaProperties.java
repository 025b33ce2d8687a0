// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.common.Uuid;

/**
 * The file {@code meta.properties}, which names the cluster and node of a data directory, as Kafka 4 writes it
 * ({@code version=1}).
 *
 * <pre>
 * version=1
 * cluster.id=...        the same in every directory of the cluster
 * node.id=...           the same in every directory of the node
 * directory.id=...      of this directory alone
 * </pre>
 *
 * <p>A node reads the file in all its directories before it changes any of them. It rejects a directory of another
 * cluster or node, or one that Kafka itself has used, because starting on it would mix two logs.
 */
public record MetaProperties(String clusterId, int nodeId, String directoryId) {

    public static final String FILE = "meta.properties";

    private static final String VERSION = "1";

    /**
     * Claims the directories for this node, or verifies that they belong to it.
     *
     * @param dirs the data directories; missing ones are created
     * @param clusterId the configured id; if empty, the id in the directories or a new random one is used
     * @return the properties of each directory, in the same order
     * @throws IOException if a directory belongs to another node, has lost its data, or cannot be read or written; the
     *     message is meant for the operator
     */
    public static List<MetaProperties> claim(List<Path> dirs, int nodeId, Optional<String> clusterId)
            throws IOException {
        List<Optional<MetaProperties>> found = verify(dirs, nodeId, clusterId);
        String cluster = clusterId
                .or(() -> found.stream().flatMap(Optional::stream).findFirst().map(MetaProperties::clusterId))
                .orElseGet(() -> Uuid.randomUuid().toString());
        List<MetaProperties> claimed = new ArrayList<>(dirs.size());
        for (int i = 0; i < dirs.size(); i++) {
            claimed.add(found.get(i)
                    .orElseGet(() -> new MetaProperties(
                            cluster, nodeId, Uuid.randomUuid().toString())));
            if (found.get(i).isEmpty()) {
                claimed.get(i).write(Files.createDirectories(dirs.get(i)));
            }
        }
        DirectoryList.write(dirs, claimed);
        return claimed;
    }

    /** Makes the checks of {@link #claim}, and changes nothing. Returns the properties of each directory that has them. */
    public static List<Optional<MetaProperties>> verify(List<Path> dirs, int nodeId, Optional<String> clusterId)
            throws IOException {
        List<Optional<MetaProperties>> found = new ArrayList<>(dirs.size());
        for (Path dir : dirs) {
            refuseKafka(dir);
            found.add(read(dir));
        }
        Optional<String> cluster = clusterId.or(() -> found.stream()
                .flatMap(Optional::stream)
                .filter(it -> it.nodeId() == nodeId)
                .findFirst()
                .map(MetaProperties::clusterId));
        for (int i = 0; i < dirs.size(); i++) {
            Optional<MetaProperties> existing = found.get(i);
            if (existing.isPresent()) {
                existing.get()
                        .check(
                                dirs.get(i),
                                nodeId,
                                cluster.orElse(existing.get().clusterId()));
            } else if (Files.isDirectory(dirs.get(i))) {
                rejectUnownedData(dirs.get(i));
            }
        }
        DirectoryList.read(dirs).refuseLost(dirs, found);
        return found;
    }

    /** Gives the first of the claimed directories a new id, and returns the properties of all. */
    public static List<MetaProperties> renewFirst(List<Path> dirs, List<MetaProperties> claimed) throws IOException {
        List<MetaProperties> renewed = new ArrayList<>(claimed);
        MetaProperties old = claimed.getFirst();
        renewed.set(
                0,
                new MetaProperties(
                        old.clusterId(), old.nodeId(), Uuid.randomUuid().toString()));
        renewed.getFirst().write(dirs.getFirst());
        DirectoryList.write(dirs, renewed);
        return renewed;
    }

    /** Returns the properties of the first directory that has the file, or empty if none has. Changes nothing. */
    public static Optional<MetaProperties> find(List<Path> dirs) throws IOException {
        for (Path dir : dirs) {
            Optional<MetaProperties> found = read(dir);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static Optional<MetaProperties> read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        Properties properties = new Properties();
        properties.load(new StringReader(Files.readString(file)));
        String version = properties.getProperty("version", "");
        if (!version.equals(VERSION)) {
            throw new IOException(
                    file + " has version \"" + version + "\"; this program knows version " + VERSION + ".");
        }
        String cluster = properties.getProperty("cluster.id", "");
        String directory = properties.getProperty("directory.id", "");
        if (cluster.isBlank() || directory.isBlank()) {
            throw new IOException(file + " names no cluster.id or no directory.id.");
        }
        try {
            int node = Integer.parseInt(properties.getProperty("node.id", "").strip());
            return Optional.of(new MetaProperties(cluster.strip(), node, directory.strip()));
        } catch (NumberFormatException e) {
            throw new IOException(file + " has no number for node.id.", e);
        }
    }

    private void check(Path dir, int expectedNode, String expectedCluster) throws IOException {
        if (!clusterId.equals(expectedCluster)) {
            throw new IOException("The data in " + dir + " belongs to cluster " + clusterId + ", not to cluster "
                    + expectedCluster + ". Set log.dirs to this cluster's data, or to an empty directory.");
        }
        if (nodeId != expectedNode) {
            throw new IOException("The data in " + dir + " belongs to node " + nodeId + ", not to node " + expectedNode
                    + ". Set node.id to " + nodeId + ", or log.dirs to this node's data.");
        }
    }

    /**
     * Rejects a directory of Apache Kafka. Its properties file looks the same, but its metadata log differs, and two
     * programs must not share logs.
     */
    private static void refuseKafka(Path dir) throws IOException {
        if (Files.isDirectory(dir.resolve("__cluster_metadata-0"))) {
            throw new IOException("The data in " + dir
                    + " was written by Apache Kafka. It cannot be taken over in place; set log.dirs to an"
                    + " empty directory.");
        }
    }

    /** Rejects a directory that has data but no properties file, because the owner of the data is unknown. */
    private static void rejectUnownedData(Path dir) throws IOException {
        try (var children = Files.newDirectoryStream(dir, Files::isDirectory)) {
            for (Path child : children) {
                String name = child.getFileName().toString();
                if (name.matches(".+-\\d+") || name.equals("__cluster_metadata")) {
                    throw new IOException("There is data in " + dir + " (" + name + ") but no " + FILE
                            + ", so its cluster and node are unknown. Put the file back, or set log.dirs to an"
                            + " empty directory.");
                }
            }
        }
    }

    private void write(Path dir) throws IOException {
        String text = "#Written by Tailrace; not to be edited.\nversion=" + VERSION + "\ncluster.id=" + clusterId
                + "\nnode.id=" + nodeId + "\ndirectory.id=" + directoryId + "\n";
        SyncedFile.write(dir.resolve(FILE), text.getBytes(StandardCharsets.UTF_8));
    }
}
