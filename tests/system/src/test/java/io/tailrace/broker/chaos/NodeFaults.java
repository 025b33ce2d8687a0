// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.config.ConfigResource;

/** Faults of processes and racks, and the changes that an operator makes to a running cluster. */
final class NodeFaults {

    /** The node that a soak never stops, so that its leaks add up. */
    static final int WITNESS = 1;

    /** The node that joins and leaves. */
    static final int SPARE = 6;

    private final SecuredCluster cluster;
    private final ClusterStatus status;
    private final Referee referee;
    private final boolean hasWitness;

    NodeFaults(SecuredCluster cluster, boolean hasWitness) {
        this.cluster = cluster;
        this.status = new ClusterStatus(cluster);
        this.referee = cluster.referee;
        this.hasWitness = hasWitness;
    }

    boolean mayStop(int node) {
        return !hasWitness || node != WITNESS;
    }

    private List<Integer> stoppable(Random random) {
        List<Integer> nodes =
                new ArrayList<>(cluster.members().stream().filter(this::mayStop).toList());
        Collections.shuffle(nodes, random);
        return nodes;
    }

    /** Returns the controller, or any node. */
    private int target(Random random) throws InterruptedException {
        int any = stoppable(random).getFirst();
        int controller = referee.retry(
                "there is a controller",
                () -> cluster.admin().describeCluster().controller().get().id());
        return random.nextBoolean() && cluster.members().contains(controller) && mayStop(controller) ? controller : any;
    }

    /** Replaces the release of one node after the other. */
    void upgrade(Random random) throws Exception {
        List<Integer> nodes = new ArrayList<>(cluster.members());
        Collections.shuffle(nodes, random);
        roll(nodes);
    }

    void rollingRestart(Random random) throws Exception {
        roll(stoppable(random));
    }

    private void roll(List<Integer> nodes) throws Exception {
        for (int node : nodes) {
            referee.say("stop node " + node + ", and start it with this build");
            cluster.stop(List.of(node));
            cluster.upgrade(node);
            status.awaitWhole();
            LogActivity.awaitWrites(referee);
        }
    }

    void kill(Random random) throws Exception {
        int node = target(random);
        referee.say("kill node " + node);
        cluster.kill(node);
        if (random.nextBoolean()) {
            expectMissing(List.of(node));
        }
    }

    void pause(Random random) throws Exception {
        int node = target(random);
        int ms = 1_000 + random.nextInt(14_000);
        referee.say("pause node " + node + " for " + ms + " ms");
        cluster.pause(node);
        TimeUnit.MILLISECONDS.sleep(ms);
    }

    void restartAll(Random random) throws Exception {
        List<Integer> nodes = stoppable(random);
        if (random.nextBoolean()) {
            referee.say("stop nodes " + nodes);
            cluster.stop(nodes);
        } else {
            referee.say("kill nodes " + nodes);
            nodes.forEach(cluster::kill);
        }
        for (int node : nodes) {
            cluster.start(node);
            TimeUnit.MILLISECONDS.sleep(random.nextInt(1_500));
        }
    }

    /** Once the status calls the racks safe, writes and changes of the metadata must survive the loss of any. */
    void loseRack(Random random) throws Exception {
        status.expect("no rack is a risk", () -> String.join("; ", status.racksAtRisk()));
        String rack = stoppable(random).stream()
                .map(cluster::rack)
                .filter(it -> mayStop(WITNESS) || !it.equals(cluster.rack(WITNESS)))
                .findFirst()
                .orElseThrow();
        List<Integer> nodes = cluster.members().stream()
                .filter(it -> cluster.rack(it).equals(rack))
                .toList();
        referee.say("kill rack " + rack + " with nodes " + nodes);
        nodes.forEach(cluster::kill);
        LogActivity.awaitWrites(referee);
        cluster.configure(
                ConfigResource.Type.TOPIC,
                LogActivity.ORDERS,
                Map.of("max.message.bytes", Integer.toString(1_000_000 + random.nextInt(10_000))));
        expectMissing(nodes);
    }

    private void expectMissing(List<Integer> nodes) throws InterruptedException {
        status.expect("the status shows that nodes " + nodes + " are down", () -> {
            List<String> problems = status.tieringProblems();
            if (!nodes.stream().allMatch(node -> problems.stream()
                    .anyMatch(it -> it.contains("node " + node + " does not respond")))) {
                return "tiering reports " + problems;
            }
            String metrics = cluster.get(cluster.running().getFirst(), "/metrics");
            return ClusterStatus.metric(metrics, "tailrace_cluster_partitions_under_replicated") > 0
                    ? ""
                    : "no partition lacks a replica";
        });
    }

    /** Adds a node, lets it receive replicas, and removes it. It may be killed before it is emptied. */
    void scale(Random random) throws Exception {
        referee.say("add node " + SPARE);
        cluster.start(SPARE);
        status.awaitWhole();
        Admin admin = cluster.admin();
        referee.await("node " + SPARE + " has replicas", () -> {
            Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                    .names()
                    .get();
            return admin.describeTopics(names).allTopicNames().get().values().stream()
                            .filter(topic -> !topic.name().startsWith("short-"))
                            .flatMap(topic -> topic.partitions().stream())
                            .anyMatch(it -> it.isr().stream().anyMatch(node -> node.id() == SPARE))
                    ? ""
                    : "it has none";
        });
        LogActivity.awaitWrites(referee);
        boolean isKilled = random.nextInt(3) == 0;
        referee.say("drain node " + SPARE + (isKilled ? " after killing it" : ""));
        if (isKilled) {
            cluster.kill(SPARE);
        }
        referee.await("node " + SPARE + " is empty", () -> {
            var response = cluster.send(
                    WITNESS,
                    SecuredCluster.basic(SecuredCluster.ADMIN),
                    "POST",
                    "/v1/admin/brokers/" + SPARE + "/drain?seconds=5",
                    "{}");
            return response.statusCode() == 200 ? "" : response.body();
        });
        cluster.stop(List.of(SPARE));
        cluster.remove(SPARE);
        referee.await("node " + SPARE + " is unregistered", () -> {
            if (new JsonObject(cluster.get(WITNESS, "/v1/admin/scale"))
                    .getJsonObject("nodes")
                    .containsKey("" + SPARE)) {
                admin.unregisterBroker(SPARE).all().get();
                return "it was still registered";
            }
            return "";
        });
    }
}
