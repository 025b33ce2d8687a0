// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of tiered storage: which records of each partition are in the remote store.
 *
 * @param storeId names the cluster's folder in the store; empty until the first topic uses it
 * @param logs by topic id and partition; the same object as in an earlier image if no log has changed
 */
public record RemoteImage(Optional<Uuid> storeId, Map<Uuid, Map<Integer, RemoteLog>> logs) {
    public static final RemoteImage EMPTY = new RemoteImage(Optional.empty(), Map.of());

    /**
     * Nodes report level 1 or more of this feature if they have a remote store. It only signals that support; no cluster-wide
     * level is ever set for it.
     */
    public static final String FEATURE = "remote.storage.version";

    /** The level of {@link #FEATURE} from which a node can read logs that have {@linkplain RemoteLog.Origin origins}. */
    public static final short ATTACHED_LOGS = 2;

    public @Nullable RemoteLog log(Uuid topicId, int partition) {
        return logs.getOrDefault(topicId, Map.of()).get(partition);
    }

    /**
     * Returns the topic's {@code remote.storage.enable}. Only its own configuration counts, because the key has no
     * cluster-wide default.
     */
    public static boolean isEnabled(Map<String, String> topicConfigs) {
        return TopicKey.REMOTE_STORAGE.of(topicConfigs);
    }

    /**
     * Returns true if the topic's segments are uploaded to the remote store. A topic that is still being mirrored is
     * not tiered even if it enables that, because its log may be truncated. A topic that is being restored from a
     * backup is tiered, because a restore only appends.
     */
    public static boolean isTiered(TopicImage topic) {
        return isEnabled(topic.configs())
                && (!ImportState.follows(topic)
                        || ImportState.of(topic).filter(ImportState::isRestore).isPresent());
    }
}
