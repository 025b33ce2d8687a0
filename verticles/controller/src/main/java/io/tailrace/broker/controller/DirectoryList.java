// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The ids and paths of the data directories at the node's last start. Each directory stores the list in
 * {@code node.directories}.
 *
 * <p>An empty directory is normal for a new node or an added disk. But if a listed directory is missing at the same
 * time, most likely a disk is not mounted. The node must not start then: it would serve that disk's partitions as
 * empty, and hide their records when the disk is back.
 *
 * @param byId the path of each directory, or an empty string if it is unknown
 */
public record DirectoryList(Map<String, String> byId) {

    static final String FILE = "node.directories";

    /**
     * The name of the file that an operator creates to confirm that a directory's data is lost, and that the node may
     * start with it empty.
     */
    public static final String BEGIN_EMPTY = "begin-empty";

    /** Merges the lists of all existing directories. */
    public static DirectoryList read(List<Path> dirs) throws IOException {
        Map<String, String> byId = new LinkedHashMap<>();
        for (Path dir : dirs) {
            // The first release wrote no list, but its clean stop recorded the ids.
            for (String id : CleanShutdown.directoryIds(dir)) {
                byId.putIfAbsent(id, "");
            }
            Path file = dir.resolve(FILE);
            if (!Files.exists(file)) {
                continue;
            }
            for (String line : Files.readAllLines(file)) {
                int space = line.indexOf(' ');
                if (space > 0) {
                    byId.put(line.substring(0, space), line.substring(space + 1));
                }
            }
        }
        return new DirectoryList(byId);
    }

    /**
     * Throws if a known directory is missing and an empty one has taken its place.
     *
     * @param found the properties of each directory
     */
    void refuseLost(List<Path> dirs, List<Optional<MetaProperties>> found) throws IOException {
        Set<String> missing = new HashSet<>(byId.keySet());
        found.stream().flatMap(Optional::stream).forEach(it -> missing.remove(it.directoryId()));
        if (missing.isEmpty()) {
            return;
        }
        for (int i = 0; i < dirs.size(); i++) {
            Path dir = dirs.get(i);
            if (found.get(i).isEmpty() && !Files.exists(dir.resolve(BEGIN_EMPTY))) {
                throw new IOException("log.dirs: there is no " + MetaProperties.FILE + " in " + dir
                        + ", but this node had data in a directory that is missing now" + placesOf(missing)
                        + ". Is its disk mounted? If the data is lost for good, make an empty file "
                        + dir.resolve(BEGIN_EMPTY) + ": the directory then begins empty.");
            }
        }
    }

    private String placesOf(Set<String> ids) {
        List<String> places = ids.stream()
                .map(id -> byId.getOrDefault(id, ""))
                .filter(place -> !place.isEmpty())
                .sorted()
                .toList();
        return places.isEmpty() ? "" : " (it was " + String.join(", ", places) + ")";
    }

    /** Stores the directories of this start, if they have changed. */
    static void write(List<Path> dirs, List<MetaProperties> claimed) throws IOException {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < dirs.size(); i++) {
            lines.add(claimed.get(i).directoryId() + " " + dirs.get(i));
        }
        byte[] text = (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8);
        for (Path dir : dirs) {
            Path file = dir.resolve(FILE);
            if (!Files.exists(file) || !Files.readAllLines(file).equals(lines)) {
                SyncedFile.write(file, text);
            }
            Files.deleteIfExists(dir.resolve(BEGIN_EMPTY));
        }
    }
}
