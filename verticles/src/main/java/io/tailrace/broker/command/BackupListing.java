// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.restore.RestoredCluster;
import io.tailrace.broker.backup.store.ObjectStore;
import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;

/** What {@code tailrace restore --list} prints. */
record BackupListing(PrintWriter out) {

    /** Each needs a catalog to be read. */
    private static final int MAX_DELETIONS = 50;

    void print(ObjectStore store, String secret, Optional<String> only) throws IOException {
        List<String> names = BackupFolder.names(store);
        if (only.isPresent() || names.isEmpty()) {
            print(RestorePoint.folder(store, secret, only));
            return;
        }
        for (String name : names) {
            Optional<BackupFolder> folder = BackupFolder.open(store, name, secret);
            if (folder.isPresent()) {
                print(folder.get());
            } else {
                out.println("Backup " + name + ": written with another backup.secret");
            }
        }
    }

    private void print(BackupFolder folder) throws IOException {
        List<PointName> all = folder.points();
        List<PointName> points = RestorePoint.complete(all);
        if (points.isEmpty()) {
            out.println("Backup " + folder.name() + ": no complete point");
            return;
        }
        Catalog newest = folder.read(points.getLast());
        out.printf(
                "Backup %s of cluster %s, nodes %s%n  %d points from %s to %s%n  newest: %s%n",
                folder.name(),
                newest.image().clusterId(),
                RestoredCluster.nodesOf(newest.image()),
                points.size(),
                Instant.ofEpochMilli(points.getFirst().timeMs()),
                Instant.ofEpochMilli(points.getLast().timeMs()),
                contents(newest));
        Set<Uuid> seen = new HashSet<>(newest.image().topicNames().keySet());
        for (PointName point : RestorePoint.lastOfEachTopic(all).reversed().stream()
                .limit(MAX_DELETIONS)
                .toList()) {
            for (TopicImage topic : new TreeMap<>(folder.read(point).image().topics()).values()) {
                if (seen.add(topic.id())) {
                    out.println(
                            "  deleted topic " + topic.name() + ": last point " + Instant.ofEpochMilli(point.timeMs()));
                }
            }
        }
    }

    static String contents(Catalog catalog) {
        ClusterImage image = catalog.image();
        AccessImage access = image.access();
        return "%d topics, %s, %d users, %d rules, %d quotas%s"
                .formatted(
                        image.topics().keySet().stream()
                                .filter(name -> !Topic.isInternal(name))
                                .count(),
                        size(catalog.bytes()),
                        access.credentials().size() - access.tokens().size(),
                        access.acls().size(),
                        access.quotas().size(),
                        catalog.lagging().isEmpty() ? "" : "; " + catalog.lag());
    }

    static String size(long bytes) {
        return bytes < 1_000_000 ? bytes + " bytes" : String.format(Locale.ROOT, "%,.1f MB", bytes / 1e6);
    }
}
