// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.Start;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a {@link GroupMember}, as the application has chosen them.
 *
 * @param pattern null if the member subscribes to topics by name
 * @param instanceId null unless the member is static
 * @param partitions the partitions that the application has chosen; empty if the group assigns them
 * @param listener receives all owned partitions after each change
 */
public record MemberSettings(
        String group,
        List<String> topics,
        @Nullable Pattern pattern,
        Start start,
        @Nullable String instanceId,
        boolean isClassic,
        Set<TopicPartition> partitions,
        Consumer<? super Set<TopicPartition>> listener) {

    /** Returns a key that is equal for members of the same group with the same topics or partitions. */
    public Object subscription() {
        return List.of(group, Set.copyOf(topics), String.valueOf(pattern), partitions);
    }
}
