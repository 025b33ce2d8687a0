// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The file {@code restored.metadata} beside the metadata log. It is empty while a restore writes the logs. Afterwards
 * it holds the restored cluster's initial metadata, and it is deleted when the node has joined that cluster.
 */
public final class RestoreNote {

    private static final String FILE = "restored.metadata";

    private RestoreNote() {}

    static void begin(Path dir) throws IOException {
        Files.createDirectories(dir);
        SyncedFile.write(dir.resolve(FILE), new byte[0]);
    }

    static void finish(Path dir, ClusterImage image) throws IOException {
        SyncedFile.write(dir.resolve(FILE), ImageSnapshot.encode(image));
    }

    /** Returns true from the start of a restore until the node has joined its cluster. */
    public static boolean exists(Path dir) {
        return Files.exists(dir.resolve(FILE));
    }

    /**
     * Returns the first records of the metadata log, or none unless the node was just restored.
     *
     * @throws IOException if the restore has not finished
     */
    public static List<MetadataRecord> read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        if (!Files.exists(file)) {
            return List.of();
        }
        byte[] snapshot = Files.readAllBytes(file);
        if (snapshot.length == 0) {
            throw new IOException("The restore into " + dir
                    + " has not finished. If it has failed, empty the data directories and run it again.");
        }
        return ImageSnapshot.records(ImageSnapshot.decode(snapshot));
    }

    /** Deletes the file, once the metadata log has its records. */
    public static void forget(Path dir) throws IOException {
        Files.deleteIfExists(dir.resolve(FILE));
    }
}
