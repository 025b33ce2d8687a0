// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.BackupProtocol;
import java.util.Map;
import java.util.TreeMap;

/** What this node knows about the cluster's backup, from the controller's reports. Safe from any thread. */
public final class BackupStatus {

    /** A point is old after two intervals and this time. */
    private static final long GRACE_MS = 10_000;

    private final BackupRules rules;
    private final MetadataView metadata;

    private volatile BackupState state = BackupState.STARTING;
    private volatile Map<String, String> restoreProblems = Map.of();

    BackupStatus(BackupRules rules, MetadataView metadata) {
        this.rules = rules;
        this.metadata = metadata;
    }

    public BackupState state() {
        return state;
    }

    void state(BackupState reported) {
        state = reported;
    }

    /** @param reported by the name of the topic */
    void restoreProblems(Map<String, String> reported) {
        restoreProblems = reported;
    }

    /** As {@link BackupProtocol} describes them. */
    public Map<String, String> rows(long nowMs) {
        BackupState known = state;
        ClusterImage image = metadata.image();
        Map<String, String> rows = new TreeMap<>();
        rows.put(BackupProtocol.PLACE, rules.address().toString());
        rows.put(BackupProtocol.BACKUP, known.folder());
        rows.put(BackupProtocol.BYTES, Long.toString(known.bytes()));
        long ageMs = Math.max(0, nowMs - known.lastPointMs());
        if (known.lastPointMs() > 0) {
            rows.put(BackupProtocol.POINT_MS, Long.toString(known.lastPointMs()));
            rows.put(BackupProtocol.AGE_MS, Long.toString(ageMs));
        }
        if (known.lastPointMs() == 0 || (nowMs - known.lastWholeMs() - GRACE_MS) / 2 > rules.intervalMs()) {
            rows.put(BackupProtocol.PROBLEM, known.problem().isEmpty() ? silence(image) : known.problem());
        }
        for (TopicImage topic : image.topics().values()) {
            if (TopicSource.of(topic).isPresent()) {
                rows.put(BackupProtocol.RESTORING + topic.name(), restoreProblems.getOrDefault(topic.name(), ""));
            }
        }
        return rows;
    }

    private static String silence(ClusterImage image) {
        return image.controllerId() < 0
                ? "the cluster has no controller"
                : "the controller, node " + image.controllerId() + ", waits for the store or has no backup.to";
    }
}
