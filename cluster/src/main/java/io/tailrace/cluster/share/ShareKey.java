// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/** Identifies a share-partition: one partition as read by one group. */
public record ShareKey(String groupId, Uuid topicId, int partition) {

    /** The text form {@code GROUP:TOPIC ID:PARTITION}. The group id may itself contain colons. */
    private static final Pattern TEXT = Pattern.compile("(.+):([\\w-]{22}):(\\d{1,9})", Pattern.DOTALL);

    /** Parses {@code GROUP:TOPIC ID:PARTITION}, the key format of FindCoordinator. Returns empty for any other text. */
    public static Optional<ShareKey> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches()
                ? Optional.of(
                        new ShareKey(parts.group(1), Uuid.fromString(parts.group(2)), Integer.parseInt(parts.group(3))))
                : Optional.empty();
    }

    /** Returns the partition of {@code __share_group_state} that stores this key's state, as Kafka computes it. */
    public int home(int partitionCount) {
        return ((groupId + ":" + topicId + ":" + partition).hashCode() & Integer.MAX_VALUE) % partitionCount;
    }
}
