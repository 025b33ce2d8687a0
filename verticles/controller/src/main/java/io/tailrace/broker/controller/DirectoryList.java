// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.quorum.SyncedFile;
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
 * Which data directories the node had when it last started: their ids, and where they were, in the file {@code node.directories} of each of them.
 *
 * <p>An empty directory is normal for a new node or an added directory. If another directory is missing, most likely a disk is
 * not mounted. Starting there would serve its partitions empty, and hide their records when the disk is back.
 *
 * @param byId where each directory was; empty if that is not known
 */
record DirectoryList(Map<String, String> byId) {

    static final String FILE = "node.directories";

    /** A directory where the operator puts this file begins empty. */
    static final String BEGIN_EMPTY = "begin-empty";

    /** What all directories that are there say. */
    static DirectoryList read(List<Path> dirs) throws IOException {
        Map<String, String> byId = new LinkedHashMap<>();
        for (Path dir : dirs) {
            // A node that was stopped by the first release has no list, but noted the ids.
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

    /** @param found what each directory says that it is */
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

    /** Notes the directories of this start, if anything has changed. */
    void write(List<Path> dirs, List<MetaProperties> claimed) throws IOException {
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
