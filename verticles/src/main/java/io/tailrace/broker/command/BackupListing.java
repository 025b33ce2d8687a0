// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Incident;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.restore.PointSurvey;
import io.tailrace.broker.backup.restore.RestoredCluster;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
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

/** Prints the output of {@code tailrace restore --list}. */
record BackupListing(PrintWriter out) {

    /** Limits the listed deletions, because each one requires reading a catalog. */
    private static final int MAX_DELETIONS = 50;

    void print(ObjectStore store, Secrets secrets, Optional<String> only) throws IOException {
        List<String> names = BackupFolder.names(store);
        if (only.isPresent() || names.isEmpty()) {
            print(RestorePoint.folder(store, secrets, only));
            return;
        }
        for (String name : names) {
            Optional<BackupFolder> folder = BackupFolder.open(store, name, secrets);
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
        Optional<RestorePoint> readable = RestorePoint.newest(folder, points, Long.MAX_VALUE, reportedBelow -> {});
        if (readable.isEmpty()) {
            out.println("Backup " + folder.name() + ": none of its " + points.size() + " points is readable");
            return;
        }
        Catalog newest = readable.get().catalog();
        PointSurvey survey = PointSurvey.of(folder, points, newest);
        out.printf(
                "Backup %s of cluster %s, nodes %s%n  %s%n",
                folder.name(),
                newest.image().clusterId(),
                RestoredCluster.nodesOf(newest.image()),
                survey.usable().isEmpty() ? "no point is intact" : span(survey.usable()));
        printDamaged(points, Set.copyOf(survey.damaged()));
        out.println("  newest: " + contents(newest));
        if (newest.isPartial()) {
            out.println("  the newest point is partial. " + newest.partialChoices());
        }
        newest.health().stream()
                .flatMap(it -> it.incidents().stream())
                .filter(Incident::isProblem)
                .forEach(it -> out.println("  problem: " + it.message()));
        Set<Uuid> seen = new HashSet<>(newest.image().topicNames().keySet());
        for (PointName last : RestorePoint.lastOfEachTopic(all).reversed().stream()
                .limit(MAX_DELETIONS)
                .toList()) {
            RestorePoint.newest(folder, points, last.timeMs(), reportedAbove -> {})
                    .ifPresent(point -> printDeleted(point, seen));
        }
    }

    /** Prints a line for each sequence of damaged points. */
    private void printDamaged(List<PointName> points, Set<PointName> damaged) {
        int first = 0;
        for (int next = 0; next <= points.size(); next++) {
            if (next == points.size() || !damaged.contains(points.get(next))) {
                if (first < next) {
                    out.println("  damaged: " + span(points.subList(first, next)));
                }
                first = next + 1;
            }
        }
    }

    private void printDeleted(RestorePoint point, Set<Uuid> seen) {
        for (TopicImage topic : new TreeMap<>(point.catalog().image().topics()).values()) {
            if (seen.add(topic.id())) {
                out.println("  deleted topic " + topic.name() + ": last point " + point.time());
            }
        }
    }

    private static String span(List<PointName> points) {
        return points.size() + " points from "
                + Instant.ofEpochMilli(points.getFirst().timeMs()) + " to "
                + Instant.ofEpochMilli(points.getLast().timeMs());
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
