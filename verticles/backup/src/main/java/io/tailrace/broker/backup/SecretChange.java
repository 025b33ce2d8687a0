// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Moves the backup to the folder of a new secret. The backup stays in its folder until all nodes have that
 * secret, so points continue during a rolling restart. Earlier folders are left as they are. The methods block, and one
 * thread calls them; any thread may call {@link #notes}.
 */
final class SecretChange {
    private static final int INTERVALS_PER_LISTING = 6;

    private final BackupConfig rules;
    private final FolderCache folders;
    private final BackupNodes nodes;

    /** The folder whose secret all nodes have confirmed. The metadata names it only after its first catalog. */
    private String confirmed = "";

    private long nextListingMs = Long.MIN_VALUE;
    private volatile List<String> notes = List.of();

    SecretChange(BackupConfig rules, FolderCache folders, BackupNodes nodes) {
        this.rules = rules;
        this.folders = folders;
        this.nodes = nodes;
    }

    /** Returns the folder to which the controller writes its next point. */
    BackupFolder folder(String id, ClusterImage image) throws IOException {
        BackupFolder next = folders.withId(id);
        BackupFolder used = folders.own(image);
        if (used.name().equals(next.name()) || next.name().equals(confirmed)) {
            return next;
        }
        // A node declines an upload to a folder whose secret it lacks.
        Map<Integer, BackupCall> calls = new TreeMap<>();
        for (BrokerImage node : image.brokers().values()) {
            calls.put(node.id(), new BackupCall.UploadRanges(next.name(), 0, 0, List.of()));
        }
        if (nodes.ask(calls, rules.timeoutMs()).values().stream().anyMatch(BackupCall.Declined.class::isInstance)) {
            return used;
        }
        confirmed = next.name();
        return next;
    }

    /** Returns the lines of the status that say what still needs a previous secret. */
    List<String> notes() {
        return notes;
    }

    /** Renews the notes if that is due. */
    void tick(ClusterImage image, long steadyMs) {
        String id = BackupSettings.of(image).id().orElse(null);
        if (id == null || rules.secrets().previous().isEmpty() || steadyMs < nextListingMs) {
            return;
        }
        nextListingMs = steadyMs + INTERVALS_PER_LISTING * rules.intervalMs();
        try {
            notes = describe(id, image);
        } catch (IOException failed) {
            notes = List.of("the points that need a previous secret cannot be listed: " + Deadlines.reason(failed));
        }
    }

    private List<String> describe(String id, ClusterImage image) throws IOException {
        if (!folders.own(image).name().equals(folders.withId(id).name())) {
            return List.of("the backup keeps its previous secret until all nodes run with the new backup.secret");
        }
        List<String> lines = new ArrayList<>();
        for (BackupFolder folder : folders.withPreviousSecrets()) {
            List<PointName> points = RestorePoint.complete(folder.points());
            if (!points.isEmpty()) {
                long lastMs = points.getLast().timeMs();
                lines.add("the " + points.size() + " points from "
                        + Instant.ofEpochMilli(points.getFirst().timeMs()) + " to " + Instant.ofEpochMilli(lastMs)
                        + " need a previous secret. They are in the folder " + folder.name()
                        + ", and within the retention until "
                        + Instant.ofEpochMilli(lastMs).plusMillis(rules.retentionMs())
                        + ". Delete that folder when the new one has a whole point, and you no longer need them");
            }
        }
        return lines.isEmpty() ? List.of("no point needs backup.previous.secrets; remove that setting") : lines;
    }
}
