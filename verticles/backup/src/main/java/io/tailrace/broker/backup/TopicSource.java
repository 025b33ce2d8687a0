// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.PointName;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The source of a topic's records during its restore. The topic's {@link ImportState} holds this, so the restore
 * survives restarts, and producers are rejected until it is done.
 *
 * @param topicId the id that the topic had in the backup
 * @param skipsDamage true if the restore skips damaged objects instead of failing
 */
record TopicSource(String folder, PointName point, Uuid topicId, boolean skipsDamage) {

    /** Returns empty unless the topic is being restored. */
    static Optional<TopicSource> of(TopicImage topic) {
        return ImportState.of(topic).filter(ImportState::isRestore).map(state -> parse(state.source()));
    }

    static TopicSource parse(String text) {
        String[] parts = text.substring(ImportState.BACKUP.length()).split("/", -1);
        return new TopicSource(
                parts[0], PointName.parse(parts[1]).orElseThrow(), Uuid.fromString(parts[2]), parts.length > 3);
    }

    String text() {
        return ImportState.BACKUP + folder + "/" + point.leaf() + "/" + topicId + (skipsDamage ? "/partial" : "");
    }
}
