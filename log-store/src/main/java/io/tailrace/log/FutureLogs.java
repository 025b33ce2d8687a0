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
 * Names the directories of "future" logs, the copies that are made while a log moves to another log directory, and
 * cleans them up at startup.
 *
 * <p>A copy keeps its future name until the original has been renamed away, and only a complete copy has a topic id
 * file. So after a crash, the valid log is the directory with the partition's name or, if there is none, the complete
 * copy.
 */
final class FutureLogs {

    /** The suffix of a copy's directory name, the same as in Kafka. */
    private static final String SUFFIX = "-future";

    private static final Pattern NAME = Pattern.compile("(.+)-(\\d{1,9})\\.[0-9a-fx]+" + SUFFIX);

    /**
     * A complete copy of a log that was found at startup.
     *
     * @param log the directory name that the copy gets when it replaces the original
     */
    private record Copy(Path logDir, String name, String log) {}

    private FutureLogs() {}

    /**
     * Returns the directory name for a copy of the partition's log.
     *
     * @param unique a token that no earlier directory name has contained
     */
    static String name(TopicPartition partition, String unique) {
        return partition + "." + unique + SUFFIX;
    }

    /** If the name is that of a future log's directory, returns its partition; otherwise returns empty. */
    static Optional<TopicPartition> partition(String name) {
        Matcher matcher = NAME.matcher(name);
        return matcher.matches()
                ? Optional.of(new TopicPartition(matcher.group(1), Integer.parseInt(matcher.group(2))))
                : Optional.empty();
    }

    /**
     * Finishes or rolls back the log moves that a crash has interrupted. A complete copy replaces its original if that
     * is gone; otherwise it is marked as incomplete. Does nothing if a log directory is unreadable, because an original
     * may be in it.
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
