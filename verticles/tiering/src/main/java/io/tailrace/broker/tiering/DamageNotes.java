// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.tiering.ObjectHealth.Damage;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the known damage in the store itself, so that it survives restarts and all replicas learn of it. A note is an
 * object whose name has the log and the offsets. It is only a hint: a node checks the range again before it acts. The
 * methods do blocking I/O.
 */
record DamageNotes(ClusterFolder folder) {
    private static final String FOLDER = "damaged";
    private static final Pattern NAME = Pattern.compile("(.+)\\.(\\d{1,18})-(\\d{1,18})");
    private static final int MAX_NOTES = 10_000;

    void add(LogFolder log, long startOffset, long endOffset) throws IOException {
        folder.writeNote(name(log, startOffset, endOffset));
    }

    void remove(LogFolder log, long startOffset, long endOffset) throws IOException {
        folder.delete(name(log, startOffset, endOffset));
    }

    private static String name(LogFolder log, long startOffset, long endOffset) {
        return FOLDER + "/" + log.name() + "." + startOffset + "-" + endOffset;
    }

    /** Returns the damage in the partitions of a node, and deletes the notes about records that have been deleted. */
    List<Damage> load(ClusterImage image, int nodeId) throws IOException {
        List<String> names = new ArrayList<>();
        folder.list(FOLDER, name -> {
            if (names.size() < MAX_NOTES) {
                names.add(name);
            }
        });
        List<Damage> damages = new ArrayList<>();
        for (String name : names) {
            Matcher parts = NAME.matcher(name);
            LogFolder log = parts.matches() ? LogFolder.parse(parts.group(1)).orElse(null) : null;
            if (log == null || log.generation() > image.version()) {
                continue;
            }
            long start = Long.parseLong(parts.group(2));
            long end = Long.parseLong(parts.group(3));
            RemoteLog remote = image.remote().log(log.topicId(), log.partition());
            if (remote == null || remote.generation() != log.generation() || remote.startOffset() >= end) {
                remove(log, start, end);
                continue;
            }
            PartitionKey key = PartitionKey.of(image.topic(log.topicId()).orElseThrow(), log.partition());
            if (end <= remote.endOffset()
                    && key.in(image)
                            .filter(it -> it.replicas().contains(nodeId))
                            .isPresent()) {
                damages.add(
                        new Damage(key, log.generation(), start, end, 1, "an earlier check failed", Long.MIN_VALUE));
            }
        }
        return damages;
    }
}
