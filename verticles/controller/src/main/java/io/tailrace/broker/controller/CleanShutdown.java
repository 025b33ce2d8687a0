// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The file {@code clean-shutdown.epoch} beside the metadata log, which a clean stop writes last. It holds the broker
 * epoch and the ids of the log directories, one on each line. It proves that no record acknowledged in that epoch is
 * missing from the disks (KIP-966).
 *
 * <p>The file is deleted only after the next registration. A node that stops before then has acknowledged nothing new,
 * so it is still clean. If a crash leaves an outdated file, the controller ignores it, because its epoch is older than
 * the node's registration.
 */
public final class CleanShutdown {

    private static final String FILE = "clean-shutdown.epoch";

    private CleanShutdown() {}

    /**
     * Reads the file.
     *
     * @param directoryIds the ids of the current log directories
     * @return the epoch, or -1 if there was no clean stop or one of its directories is missing
     */
    public static long read(Path dir, List<String> directoryIds) throws IOException {
        Path file = dir.resolve(FILE);
        if (!Files.exists(file)) {
            return -1;
        }
        List<String> noted = List.of(Files.readString(file).strip().split("\\s+"));
        if (!directoryIds.containsAll(noted.subList(1, noted.size()))) {
            return -1;
        }
        try {
            return Long.parseLong(noted.get(0));
        } catch (NumberFormatException damaged) {
            return -1; // a damaged file counts as an unclean stop, which is the safe assumption
        }
    }

    /** Returns the directory ids of the last clean stop, or an empty list if there was none. */
    static List<String> directoryIds(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        if (!Files.exists(file)) {
            return List.of();
        }
        List<String> noted = List.of(Files.readString(file).strip().split("\\s+"));
        return noted.subList(1, noted.size());
    }

    /** Deletes the file. Call this once the node has reported the result of {@link #read} to the controller. */
    public static void forget(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        if (Files.deleteIfExists(file)) {
            SyncedFile.syncFolderOf(file);
        }
    }

    /**
     * Writes the file, as the last step of a clean stop.
     *
     * @param directoryIds the ids of the log directories, which must all be online
     */
    public static void leave(Path dir, long brokerEpoch, List<String> directoryIds) throws IOException {
        String text = brokerEpoch + "\n" + String.join("\n", directoryIds) + "\n";
        SyncedFile.write(dir.resolve(FILE), text.getBytes(StandardCharsets.UTF_8));
    }
}
