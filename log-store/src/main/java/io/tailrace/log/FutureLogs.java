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
 * The names of logs on their way to another log directory, and what a start makes of them.
 *
 * <p>The copy has such a name until the log itself has lost its own; only a complete copy has a topic id. So after a crash a log is in one place: where
 * it has its own name, or, if it has that nowhere, where the complete copy is.
 */
final class FutureLogs {

    /** Kafka's word. */
    private static final String SUFFIX = "-future";

    private static final Pattern NAME = Pattern.compile("(.+)-(\\d{1,9})\\.[0-9a-fx]+" + SUFFIX);

    /** @param log the name that it is to have */
    private record Copy(Path home, String name, String log) {}

    private FutureLogs() {}

    /** @param unique a name that no directory had before */
    static String name(TopicPartition partition, String unique) {
        return partition + "." + unique + SUFFIX;
    }

    /** The partition for the name of a copy; empty if it is no such name. */
    static Optional<TopicPartition> partition(String name) {
        Matcher matcher = NAME.matcher(name);
        return matcher.matches()
                ? Optional.of(new TopicPartition(matcher.group(1), Integer.parseInt(matcher.group(2))))
                : Optional.empty();
    }

    /**
     * Gives complete copies the names of their logs where these are gone, and makes all others incomplete. While a directory cannot be read nothing is
     * changed: the log may be there.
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
            return; // the next use of that directory reports it
        }
        for (Copy copy : complete) {
            Path path = copy.home().resolve(copy.name());
            if (logs.add(copy.log())) {
                disk.rename(path, copy.home().resolve(copy.log()));
                disk.syncDirectory(copy.home());
            } else {
                disk.delete(path.resolve(PartitionMetadata.FILE));
                disk.syncDirectory(path);
            }
        }
    }
}
