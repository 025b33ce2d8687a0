// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Anomaly.Kind;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.Node;

/** Reads the status that a cluster reports, and waits for it. */
record ClusterStatus(SecuredCluster cluster) {

    /** Mends the nodes, and waits until all are ready and all replicas are in sync. */
    void awaitWhole() throws InterruptedException {
        cluster.referee.await("the cluster is whole", this::incomplete);
    }

    /** Also waits until {@code /readyz}, tiering, the backup and the racks report no problem on any node. */
    void awaitClean() throws InterruptedException {
        awaitWhole();
        cluster.referee.await("the status is clean", () -> {
            Set<String> problems = new TreeSet<>(racksAtRisk());
            for (int node : cluster.members()) {
                String ready = cluster.get(node, "/readyz").strip();
                if (!ready.equals("ok")) {
                    problems.add("node " + node + ": " + ready);
                }
                problems.addAll(backupProblems(node));
            }
            problems.addAll(tieringProblems());
            return String.join("; ", problems);
        });
    }

    private String incomplete() throws Exception {
        cluster.mend();
        List<String> missing = new ArrayList<>();
        for (int node : cluster.members()) {
            try {
                cluster.get(node, "/readyz?replicas=in-sync");
            } catch (IOException e) {
                missing.add("node " + node + " is not ready" + (e.getMessage() == null ? "" : ": " + e.getMessage()));
            }
        }
        if (missing.isEmpty()) {
            Admin admin = cluster.admin();
            List<Integer> live = admin.describeCluster().nodes().get().stream()
                    .map(Node::id)
                    .sorted()
                    .toList();
            if (!live.equals(cluster.members())) {
                missing.add("the live nodes are " + live);
            }
            Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                    .names()
                    .get();
            new TreeMap<>(admin.describeTopics(names).allTopicNames().get())
                    .forEach((name, topic) -> topic.partitions().stream()
                            .filter(it -> it.leader() == null
                                    || it.isr().size() < it.replicas().size())
                            .forEach(it -> missing.add(name + "-" + it.partition() + " is in sync on "
                                    + it.isr().stream().map(Node::id).toList())));
        }
        return String.join("; ", missing);
    }

    List<String> tieringProblems() throws IOException, InterruptedException {
        return new JsonObject(cluster.get(cluster.running().getFirst(), "/v1/admin/tiering"))
                .getJsonArray("problems").stream().map(String::valueOf).toList();
    }

    List<String> backupProblems(int node) throws IOException, InterruptedException {
        String problems = new JsonObject(cluster.get(node, "/v1/admin/backup")).getString("problem");
        return problems == null ? List.of() : problems.lines().toList();
    }

    /** Waits until the backup has everything that was written before this call. The next point may have begun earlier. */
    void awaitBackupPoint() throws InterruptedException {
        Set<Long> points = new HashSet<>();
        cluster.referee.await("the backup has two new points", () -> {
            JsonObject backup = new JsonObject(cluster.get(cluster.running().getFirst(), "/v1/admin/backup"));
            if (backup.getString("problem") == null
                    || backup.getString("problem").lines().allMatch(it -> it.endsWith("backup clear"))) {
                points.add(backup.getLong("pointMs"));
            }
            return points.size() > 2 ? "" : "it has seen " + points + "; " + backup.getString("problem");
        });
    }

    /** Returns the metrics which say that the loss of a rack would stop writes. */
    List<String> racksAtRisk() throws IOException, InterruptedException {
        String metrics = cluster.get(cluster.running().getFirst(), "/metrics");
        return Stream.of("tailrace_cluster_voters_rack_at_risk", "tailrace_cluster_partitions_rack_at_risk")
                .filter(name -> metric(metrics, name) > 0)
                .map(name -> name + " is " + metric(metrics, name))
                .toList();
    }

    /** Returns the value of a metric without labels. */
    static long metric(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there is no metric " + name));
    }

    /** Reports a wrong status unless the condition comes true. The run continues in either case. */
    void expect(String what, Callable<String> missing) throws InterruptedException {
        try {
            cluster.referee.await(what, missing);
        } catch (IllegalStateException e) {
            cluster.referee.report(Kind.WRONG_STATUS, e.getMessage());
        }
    }
}
