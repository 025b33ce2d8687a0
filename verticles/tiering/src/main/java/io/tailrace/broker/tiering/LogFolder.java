// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/**
 * Builds and parses the names of one remote log's folder and of the objects in it.
 *
 * @param origins where the older objects of an attached log are
 */
record LogFolder(Uuid topicId, int partition, long generation, List<RemoteLog.Origin> origins) {
    private static final Pattern FOLDER = Pattern.compile("([\\w-]{22})\\.(\\d{1,9})\\.(\\d{1,18})");

    /** Matches an object's name. The suffix {@code .tmp} marks an unfinished upload to a store that is a directory. */
    private static final Pattern OBJECT =
            Pattern.compile("(\\d{20})-(\\d{1,10})-(\\p{XDigit}{16})-(\\d{1,10})(\\.tmp)?");

    /** The name of an object in the folder, and the fields that are encoded in that name. */
    record Leaf(String name, long endOffset, int leaderEpoch, long nonce, int recordBytes) {
        boolean isUnfinished() {
            return name.endsWith(".tmp");
        }

        /** Parses an object's name. Returns empty if it is not in the format that Tailrace writes. */
        static Optional<Leaf> parse(String name) {
            Matcher parts = OBJECT.matcher(name);
            try {
                return parts.matches()
                        ? Optional.of(new Leaf(
                                name,
                                Long.parseLong(parts.group(1)),
                                Integer.parseInt(parts.group(2)),
                                Long.parseUnsignedLong(parts.group(3), 16),
                                Integer.parseInt(parts.group(4))))
                        : Optional.empty();
            } catch (NumberFormatException tooLarge) {
                return Optional.empty();
            }
        }
    }

    LogFolder(Uuid topicId, int partition, long generation) {
        this(topicId, partition, generation, List.of());
    }

    static LogFolder of(PartitionKey partition, RemoteLog log) {
        return new LogFolder(partition.topicId(), partition.partition(), log.generation(), log.neededOrigins());
    }

    /** Parses a folder's name. Returns empty if it is not in the format that Tailrace writes. */
    static Optional<LogFolder> parse(String name) {
        Matcher parts = FOLDER.matcher(name);
        return parts.matches()
                ? Optional.of(new LogFolder(
                        Uuid.fromString(parts.group(1)),
                        Integer.parseInt(parts.group(2)),
                        Long.parseLong(parts.group(3))))
                : Optional.empty();
    }

    /**
     * Returns the name of an object. It includes {@code recordBytes}, the position of the object's index, so the object
     * can be read without the cluster's metadata.
     */
    static String leaf(long endOffset, int leaderEpoch, long nonce, int recordBytes) {
        return String.format(Locale.ROOT, "%020d-%d-%016x-%d", endOffset, leaderEpoch, nonce, recordBytes);
    }

    /** Returns the name of the last object in the span. */
    static String leaf(RemoteSpan span) {
        return leaf(
                span.endOffset(),
                span.object().leaderEpoch(),
                span.object().nonce(),
                span.object().recordBytes());
    }

    String name() {
        return topicId + "." + partition + "." + generation;
    }

    /** Returns the name of the log's folder within the folder of another cluster. */
    String name(RemoteLog.Origin origin) {
        return ClusterFolder.foreign(
                origin.storeId(), new LogFolder(origin.topicId(), partition, origin.generation()).name());
    }

    /** Returns the name of the folder that has the object with this end offset. */
    String folderOf(long endOffset) {
        return origins.stream()
                .filter(origin -> endOffset <= origin.endOffset())
                .findFirst()
                .map(this::name)
                .orElseGet(this::name);
    }

    String resolve(String leaf) {
        String folder = origins.isEmpty()
                ? name()
                : Leaf.parse(leaf).map(it -> folderOf(it.endOffset())).orElseGet(this::name);
        return folder + "/" + leaf;
    }
}
