// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicDifference;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.ClusterEvent.Origin;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.Severity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sums up changes of partitions, topics and settings: one event for each kind of change and node, however many there
 * are. Events name the keys of settings but never their values, which may be secrets.
 */
final class ChangeSummary {

    /** The prefixes of the keys in which the cluster keeps its own state. */
    private static final List<String> STATE_KEYS = List.of(
            Demotion.KEY,
            ScalingNodes.KEY,
            ScalingNodes.STATELESS,
            ImportState.KEY,
            "backup.run.",
            "backup.used.",
            "backup.shared.");

    private enum Kind {
        LEADERS_MOVED,
        LEADERS_RESTORED,
        UNCLEAN_ELECTION,
        ISR_LEFT,
        ISR_JOINED,
        REPLICAS_MOVED,
        TOPICS_CREATED,
        TOPICS_DELETED,
        PARTITIONS_ADDED,
        SETTINGS_CHANGED,
        ACCESS_CHANGED
    }

    private record Key(Kind kind, int node) {}

    private static final class Sum {

        final long firstVersion;
        final NameSample names = new NameSample();

        /** The number of partitions by their new leader. */
        final SortedMap<Integer, Long> leaders = new TreeMap<>();

        long timeMs;
        long lastVersion;
        long count;
        String reason = "";

        Sum(long timeMs, long firstVersion) {
            this.timeMs = timeMs;
            this.firstVersion = firstVersion;
        }
    }

    private final int nodeId;
    private final Map<Key, Sum> sums = new LinkedHashMap<>();

    private Origin origin = new Origin(0, 0);
    private long timeMs;
    private long changes;

    ChangeSummary(int nodeId) {
        this.nodeId = nodeId;
    }

    boolean isEmpty() {
        return sums.isEmpty();
    }

    /** Returns true if the images differ in something that is summed up. */
    boolean add(ClusterImage before, ClusterImage now, long atMs) {
        long changesBefore = changes;
        origin = Origin.between(before.version(), now.version());
        timeMs = atMs;
        now.topicsSince(before).forEach(this::addTopic);
        addSettings(before.brokerConfigs(), now.brokerConfigs(), ChangeSummary::nodeName);
        addSettings(before.groupConfigs(), now.groupConfigs(), name -> "group " + name);
        addSettings(before.clientMetricsConfigs(), now.clientMetricsConfigs(), name -> "subscription " + name);
        addAccess("rules", before.access().acls(), now.access().acls());
        addAccess("credentials", before.access().credentials(), now.access().credentials());
        addAccess("quotas", before.access().quotas(), now.access().quotas());
        // The record that explains a change may follow it.
        sums.forEach((key, sum) -> explain(key, sum, now));
        return changes > changesBefore;
    }

    private void explain(Key key, Sum sum, ClusterImage image) {
        if (sum.reason.isEmpty() && (key.kind == Kind.LEADERS_MOVED || key.kind == Kind.ISR_LEFT)) {
            sum.reason = reason(key.node, image);
            if (!sum.reason.isEmpty()) {
                sum.timeMs = timeMs; // so that the event does not precede its cause
            }
        }
    }

    private static String reason(int node, ClusterImage image) {
        BrokerImage broker = image.brokers().get(node);
        if (broker == null) {
            return "";
        } else if (broker.leaving()) {
            return ", because it stops";
        } else if (broker.fenced()) {
            return ", because it is fenced";
        }
        return Demotion.of(node, image).isPresent() ? ", because it is demoted" : "";
    }

    private Sum count(Kind kind, int node, String name) {
        Sum sum = sums.computeIfAbsent(new Key(kind, node), first -> new Sum(timeMs, origin.first()));
        sum.lastVersion = origin.last();
        sum.count++;
        sum.names.add(name);
        changes++;
        return sum;
    }

    private void addTopic(TopicDifference difference) {
        TopicImage before = difference.before();
        TopicImage now = difference.now();
        if (before != null && difference.deletedId() != null) {
            count(Kind.TOPICS_DELETED, Problem.NO_NODE, before.name());
            before = null;
        }
        if (now == null) {
            return;
        }
        if (before == null) {
            count(Kind.TOPICS_CREATED, Problem.NO_NODE, now.name());
            return;
        }
        addKeys("topic " + now.name(), before.configs(), now.configs());
        difference.forEachPartition((index, old, changed) -> {
            if (old == null) {
                count(Kind.PARTITIONS_ADDED, Problem.NO_NODE, now.name());
            } else if (changed != null) {
                addPartition(now.name(), old, changed);
            }
        });
    }

    private void addPartition(String topic, PartitionImage before, PartitionImage now) {
        if (before.leader() != now.leader()) {
            Sum sum = before.leader() == PartitionImage.NO_LEADER
                    ? count(Kind.LEADERS_RESTORED, Problem.NO_NODE, topic)
                    : count(Kind.LEADERS_MOVED, before.leader(), topic);
            sum.leaders.merge(now.leader(), 1L, Long::sum);
        }
        if (isUncleanElection(before, now)) {
            count(Kind.UNCLEAN_ELECTION, Problem.NO_NODE, topic).leaders.merge(now.leader(), 1L, Long::sum);
        }
        for (int node : before.isr()) {
            if (!now.isr().contains(node) && now.replicas().contains(node)) {
                count(Kind.ISR_LEFT, node, topic);
            }
        }
        for (int node : now.isr()) {
            if (!before.isr().contains(node)) {
                count(Kind.ISR_JOINED, node, topic);
            }
        }
        for (int node : before.replicas()) {
            if (!now.replicas().contains(node)) {
                count(Kind.REPLICAS_MOVED, node, topic);
            }
        }
    }

    /**
     * The mark alone misses a second election, and the handover between the only two replicas. A leader from outside the
     * ISR alone proves nothing, because a node that catches up skips images.
     */
    private static boolean isUncleanElection(PartitionImage before, PartitionImage now) {
        boolean wasIneligible = now.leader() != PartitionImage.NO_LEADER
                && !before.isr().contains(now.leader())
                && !before.elr().contains(now.leader());
        return (now.unclean() && !before.unclean()) || (wasIneligible && (now.unclean() || before.isInDoubt()));
    }

    /** Returns an empty name for the targets in which the mirror keeps its state. */
    private static String nodeName(String target) {
        if (target.isEmpty()) {
            return "all nodes";
        }
        return target.chars().allMatch(Character::isDigit) ? "node " + target : "";
    }

    private void addSettings(
            Map<String, Map<String, String>> before,
            Map<String, Map<String, String>> now,
            UnaryOperator<String> names) {
        if (!before.equals(now)) {
            Stream.concat(before.keySet().stream(), now.keySet().stream())
                    .distinct()
                    .filter(target -> !names.apply(target).isEmpty())
                    .forEach(target -> addKeys(
                            names.apply(target),
                            before.getOrDefault(target, Map.of()),
                            now.getOrDefault(target, Map.of())));
        }
    }

    private void addKeys(String target, Map<String, String> before, Map<String, String> now) {
        if (!before.equals(now)) {
            Stream.concat(before.keySet().stream(), now.keySet().stream())
                    .distinct()
                    .filter(key -> !Objects.equals(before.get(key), now.get(key)))
                    .filter(key -> STATE_KEYS.stream().noneMatch(key::startsWith))
                    .forEach(key -> count(Kind.SETTINGS_CHANGED, Problem.NO_NODE, key + " of " + target));
        }
    }

    private void addAccess(String name, Object before, Object now) {
        if (!before.equals(now)) {
            count(Kind.ACCESS_CHANGED, Problem.NO_NODE, name);
        }
    }

    /** Returns the events, each with the time of its first change, and begins a new summary. */
    List<ClusterEvent> drain() {
        List<ClusterEvent> events = new ArrayList<>();
        sums.forEach((key, sum) -> events.add(new ClusterEvent(
                sum.timeMs,
                nodeId,
                new Origin(sum.firstVersion, sum.lastVersion),
                key.kind.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                key.kind == Kind.UNCLEAN_ELECTION ? Severity.CRITICAL : Severity.INFO,
                key.node,
                "",
                message(key, sum))));
        sums.clear();
        return events;
    }

    private static String message(Key key, Sum sum) {
        String node = "node " + key.node;
        String partitions = NameSample.count(sum.count, "partition") + " of " + sum.names;
        return switch (key.kind) {
            case LEADERS_MOVED -> node + " no longer leads " + partitions + sum.reason + leaders(sum);
            case LEADERS_RESTORED -> partitions + " got a leader again" + leaders(sum);
            case UNCLEAN_ELECTION ->
                partitions + " may have lost acknowledged records, because no complete replica could lead"
                        + leaders(sum);
            case ISR_LEFT ->
                node + " has left the in-sync replicas of " + partitions
                        + (sum.reason.isEmpty() ? ", because it has restarted, lags or cannot write" : sum.reason);
            case ISR_JOINED -> node + " has joined the in-sync replicas of " + partitions;
            case REPLICAS_MOVED -> node + " has given up its replicas of " + partitions;
            case TOPICS_CREATED -> "created " + NameSample.count(sum.count, "topic") + ": " + sum.names;
            case TOPICS_DELETED -> "deleted " + NameSample.count(sum.count, "topic") + ": " + sum.names;
            case PARTITIONS_ADDED -> "added " + partitions;
            case SETTINGS_CHANGED -> "changed " + NameSample.count(sum.count, "setting") + ": " + sum.names;
            case ACCESS_CHANGED -> "changed " + sum.names;
        };
    }

    private static String leaders(Sum sum) {
        return sum.leaders.entrySet().stream()
                .map(it -> (it.getKey() == PartitionImage.NO_LEADER ? "none" : "node " + it.getKey()) + " for "
                        + it.getValue())
                .collect(Collectors.joining(", ", "; new leaders: ", ""));
    }
}
