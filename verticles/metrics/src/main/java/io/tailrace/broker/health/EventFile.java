// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.health;

import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.EventHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with a node's newest events: a header, and one line for each event. It blocks, and one thread at a time may
 * use it. A crash can tear the last line, and damage can spoil any; such lines are skipped.
 */
final class EventFile {

    static final String NAME = "cluster-events";

    private static final Logger LOG = LoggerFactory.getLogger(EventFile.class);
    private static final String HEADER = "tailrace events 1";
    private static final int MAX_LINES = 2 * EventHistory.MAX_EVENTS;

    /** Lines are limited, so a larger file is not this one. */
    private static final long MAX_BYTES = 64 << 20;

    private final Path path;

    /** The number of events in the file, or -1 if the next write must replace it. */
    private int lines = -1;

    EventFile(Path directory) {
        this.path = directory.resolve(NAME);
    }

    List<ClusterEvent> read() throws IOException {
        if (Files.notExists(path)) {
            return List.of();
        }
        if (Files.size(path) > MAX_BYTES) {
            throw new IOException(path + " is too large");
        }
        List<String> all = List.of(new String(Files.readAllBytes(path), StandardCharsets.UTF_8).split("\n", -1));
        List<ClusterEvent> events = new ArrayList<>();
        int skipped = all.getLast().isEmpty() ? 0 : 1;
        for (String line : all.subList(0, all.size() - 1)) {
            try {
                if (!line.equals(HEADER)) {
                    events.add(ClusterEvent.decode(line));
                }
            } catch (IllegalArgumentException damaged) {
                skipped++;
            }
        }
        if (skipped > 0) {
            LOG.info("skipped {} damaged lines of {}", skipped, path);
        }
        lines = skipped == 0 && all.getFirst().equals(HEADER) ? events.size() : -1;
        return events;
    }

    /**
     * Appends events, or replaces the file if it is too long or the last write has failed.
     *
     * @param all the events to keep, including the new ones
     */
    void write(List<ClusterEvent> added, List<ClusterEvent> all) throws IOException {
        int before = lines;
        lines = -1;
        if (before >= 0 && before + added.size() <= MAX_LINES) {
            Files.write(
                    path,
                    text(added).getBytes(StandardCharsets.UTF_8),
                    StandardOpenOption.APPEND,
                    StandardOpenOption.DSYNC);
            lines = before + added.size();
        } else {
            Path next = path.resolveSibling(NAME + ".tmp");
            Files.write(
                    next,
                    (HEADER + "\n" + text(all)).getBytes(StandardCharsets.UTF_8),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DSYNC);
            Files.move(next, path, StandardCopyOption.ATOMIC_MOVE);
            lines = all.size();
        }
    }

    private static String text(List<ClusterEvent> events) {
        return events.stream().map(event -> event.encode() + "\n").collect(Collectors.joining());
    }
}
