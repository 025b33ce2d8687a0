// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/** Names the folder of one remote log, and its objects. */
record LogFolder(Uuid topicId, int partition, long generation) {
    private static final Pattern FOLDER = Pattern.compile("([\\w-]{22})\\.(\\d{1,9})\\.(\\d{1,18})");

    /** A directory may also have the temporary file of an unfinished upload. */
    private static final Pattern OBJECT =
            Pattern.compile("(\\d{20})-(\\d{1,10})-(\\p{XDigit}{16})-(\\d{1,10})(\\.tmp)?");

    /** An entry of the folder. */
    record Leaf(String name, long endOffset, int leaderEpoch, long nonce, int recordBytes) {
        boolean isUnfinished() {
            return name.endsWith(".tmp");
        }

        /** Returns empty for a name that no node has written. */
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

    static LogFolder of(PartitionKey partition, RemoteLog log) {
        return new LogFolder(partition.topicId(), partition.partition(), log.generation());
    }

    /** Returns empty for a name that no node has written. */
    static Optional<LogFolder> parse(String name) {
        Matcher parts = FOLDER.matcher(name);
        return parts.matches()
                ? Optional.of(new LogFolder(
                        Uuid.fromString(parts.group(1)),
                        Integer.parseInt(parts.group(2)),
                        Long.parseLong(parts.group(3))))
                : Optional.empty();
    }

    /** The name locates the index, so an object can be read without the metadata. */
    static String leaf(long endOffset, int leaderEpoch, long nonce, int recordBytes) {
        return String.format(Locale.ROOT, "%020d-%d-%016x-%d", endOffset, leaderEpoch, nonce, recordBytes);
    }

    /** Returns the name of the span's last object. */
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

    String resolve(String leaf) {
        return name() + "/" + leaf;
    }
}
