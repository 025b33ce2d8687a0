// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.NodeRecovery;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.broker.quorum.StoredLog;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.Option;
import io.tailrace.cluster.controller.Recovery;
import io.tailrace.cluster.controller.Recovery.Holding;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.io.PrintStream;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * {@code tailrace recover}: makes the surviving nodes the cluster, after most voters have lost their disks. It takes the node's
 * configuration, as {@code start} does.
 *
 * <p>The confirmation is the number of the recovery. So a start script that still has the command repeats nothing.
 */
final class RecoverCommand {

    private final Invocation call;
    private final PrintStream out;
    private final int self;
    private final List<Integer> survivors;
    private final NodeRecovery node;

    private RecoverCommand(Invocation call) throws IOException {
        BrokerConfig config = ConfigOptions.of(call).load(call.environment());
        this.call = call;
        this.out = call.out();
        this.self = config.node().id();
        this.survivors = call.has("--nodes")
                ? call.items("--nodes").stream()
                        .map(id -> Math.clamp(Invocation.number("--nodes", id), -1, Integer.MAX_VALUE))
                        .distinct()
                        .toList()
                : List.of(self);
        if (!survivors.contains(self)) {
            throw new RefusedException("this is node " + self + ", which --nodes does not name");
        }
        if (!config.node().stores()) {
            throw new RefusedException("this node has node.storage=none, so it is no survivor");
        }
        this.node = new NodeRecovery(config);
    }

    static CommandSpec spec() {
        return new CommandSpec(
                "recover",
                "",
                "Makes the surviving nodes the cluster, after most voters have lost their disks for good."
                        + " Without --confirm it shows what they hold, and changes nothing.",
                RecoverCommand::run,
                ConfigOptions.FILE,
                ConfigOptions.OVERRIDE,
                Option.of(
                        "--nodes",
                        "ID",
                        "the ids of all survivors, first the one with the newest metadata; else this node alone"),
                Option.of(
                        "--confirm", "N", "recovers this node, which must be stopped; N is shown without this option"));
    }

    private static int run(Invocation call) {
        try {
            new RecoverCommand(call).run();
            return 0;
        } catch (IOException failed) {
            throw new RefusedException(Explanation.of(failed));
        }
    }

    private void run() throws IOException {
        Lineage lineage = node.lineage();
        int next = lineage.recoveries() + 1;
        OptionalInt confirmed = call.number("--confirm");
        if (confirmed.isPresent() && confirmed.getAsInt() != next) {
            repeat(confirmed.getAsInt(), lineage);
            return;
        }
        StoredLog.Content metadata = node.metadata();
        if (metadata.image().version() == 0) {
            throw new RefusedException(
                    "this node has not received the cluster's metadata yet. Run this on another one");
        }
        describe(metadata);
        String command = "tailrace recover --nodes " + ids(survivors) + " --confirm " + next;
        if (confirmed.isEmpty()) {
            out.println(
                    "Nothing was changed. To recover, stop all nodes, and run this on each survivor, with its -c and -o options:");
            out.println("  " + command);
            return;
        }
        node.recover(survivors);
        out.println("Recovered node " + self + ".");
        out.println(
                survivors.size() == 1
                        ? "Start it, and then the lost nodes with empty directories."
                        : "When each of the nodes " + ids(survivors)
                                + " is recovered, start them, and then the lost nodes with empty directories.");
    }

    private void repeat(int confirmed, Lineage lineage) throws IOException {
        if (confirmed < 1 || confirmed > lineage.recoveries()) {
            throw new RefusedException("this would be recovery " + (lineage.recoveries() + 1) + " of the cluster, not "
                    + confirmed + ". Run the command without --confirm first");
        }
        if (confirmed == lineage.recoveries() && !lineage.survivors().equals(ids(survivors))) {
            throw new RefusedException("recovery " + confirmed + " was made with --nodes " + lineage.survivors()
                    + ". Run the command without --confirm to prepare another one");
        }
        node.finish();
        out.println("Node " + self + " has been through recovery " + confirmed + " already.");
    }

    private void describe(StoredLog.Content metadata) throws IOException {
        ClusterImage image = metadata.image();
        Set<Integer> lost = new TreeSet<>(image.brokers().keySet());
        for (int survivor : survivors) {
            if (!lost.remove(survivor)) {
                throw new RefusedException("node " + survivor + " is not among the cluster's nodes "
                        + ids(new TreeSet<>(image.brokers().keySet())));
            }
        }
        List<Integer> voters = node.voters();
        out.printf("Node %d of cluster %s, whose voters are %s%n", self, image.clusterId(), ids(voters));
        out.printf(
                "Metadata: term %d, entry %d, written %s, with %d topics and %d users%n",
                metadata.position().term(),
                metadata.position().index(),
                metadata.changed().truncatedTo(ChronoUnit.SECONDS),
                image.topics().size(),
                image.access().credentials().size());
        out.printf("Survivors: %s. Lost: %s%n", ids(survivors), lost.isEmpty() ? "none" : ids(lost));
        list(image, Holding.COMPLETE, "Partitions with an in-sync replica on a survivor");
        list(image, Holding.BEHIND, "Partitions that may lose their newest records");
        list(image, Holding.NONE, "Partitions that lose all records");
        out.println("If node " + survivors.getFirst()
                + " was down or cut off before the others were lost, what they accepted since is lost too.");
        if (2 * voters.stream().filter(survivors::contains).count() > voters.size()) {
            out.println(
                    "Warning: The survivors are a majority of the voters. Start them instead; they need no recovery.");
        }
    }

    private void list(ClusterImage image, Holding holding, String title) {
        Set<Integer> nodes = Set.copyOf(survivors);
        StringBuilder lines = new StringBuilder();
        int count = 0;
        for (TopicImage topic : new TreeMap<>(image.topics()).values()) {
            List<Integer> indexes = topic.partitions().stream()
                    .filter(it -> Recovery.holding(it, nodes) == holding)
                    .map(it -> it.index())
                    .toList();
            count += indexes.size();
            if (!indexes.isEmpty() && holding != Holding.COMPLETE) {
                lines.append("  %s: %s%n".formatted(topic.name(), ids(indexes)));
            }
        }
        out.printf("%s: %d%n%s", title, count, lines);
    }

    private static String ids(Collection<Integer> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
