// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.recovery.PartitionMetadata;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/**
 * Names the copies of logs that are moving to another log directory, and resolves them at startup.
 *
 * <p>A copy keeps its future name until the original has been renamed, and only a complete copy has a topic id. So
 * after a crash the log is the directory with the partition's name or, if there is none, the complete copy.
 */
final class FutureLogs {

    /** The same suffix as in Kafka. */
    private static final String SUFFIX = "-future";

    private static final Pattern NAME = Pattern.compile("(.+)-(\\d{1,9})\\.[0-9a-fx]+" + SUFFIX);

    /** @param log the directory name that the copy gets after the move */
    private record Copy(Path logDir, String name, String log) {}

    private FutureLogs() {}

    /** @param unique a token that no earlier directory name contained */
    static String name(TopicPartition partition, String unique) {
        return partition + "." + unique + SUFFIX;
    }

    /** Returns the partition of a copy's directory name, or empty for any other name. */
    static Optional<TopicPartition> partition(String name) {
        Matcher matcher = NAME.matcher(name);
        return matcher.matches()
                ? Optional.of(new TopicPartition(matcher.group(1), Integer.parseInt(matcher.group(2))))
                : Optional.empty();
    }

    /**
     * Promotes each complete copy whose original is gone, and marks the other copies as incomplete. Does nothing if a
     * directory is unreadable, because the original may be there.
     */
    static void settle(Disk disk, List<Path> directories) {
        Set<String> logs = new HashSet<>();
        List<Copy> complete = new ArrayList<>();
        try {
            for (Path directory : directories) {
                for (String name : disk.list(directory)) {
                    logs.add(name);
                    Optional<TopicPartition> partition = partition(name);
                    if (partition.isPresent()
                            && disk.exists(directory.resolve(name).resolve(PartitionMetadata.FILE))) {
                        complete.add(new Copy(directory, name, partition.get().toString()));
                    }
                }
            }
        } catch (StorageException offline) {
            return; // the failure is reported when that directory is next used
        }
        for (Copy copy : complete) {
            Path path = copy.logDir().resolve(copy.name());
            if (logs.add(copy.log())) {
                disk.rename(path, copy.logDir().resolve(copy.log()));
                disk.syncDirectory(copy.logDir());
            } else {
                disk.delete(path.resolve(PartitionMetadata.FILE));
                disk.syncDirectory(path);
            }
        }
    }
}
