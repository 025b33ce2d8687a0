// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.BrokerChanges;
import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.controller.ControllerConfig.Liveness;
import io.tailrace.cluster.controller.ControllerConfig.TopicDefaults;
import io.tailrace.cluster.controller.ControllerEvent.LeadershipChanged;
import io.tailrace.cluster.controller.ControllerEvent.Ticked;
import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.controller.InternalTopic;
import io.tailrace.cluster.controller.PermissivePolicy;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.AlterPartition;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigAlteration;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.IsrMember;
import io.tailrace.cluster.metadata.ControllerRequest.RegisterBroker;
import io.tailrace.cluster.metadata.NodeLoad;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicDifference;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** A controller, and nodes that copy their new replicas at once. */
final class ScaledCluster {

    static final long REPLACEMENT_MS = 60_000;

    private static final long TICK_MS = 2_000;
    private static final int ROUNDS = 100_000;

    final ControllerHarness harness;

    /** Replicas that caught up: partition and node. */
    final List<String> copies = new ArrayList<>();

    final Set<Integer> silent = new HashSet<>();

    /** By node: the size of its disk. Nodes report their load if there is any. */
    final Map<Integer, Long> disks = new HashMap<>();

    /** The size of each partition, and the producers' traffic by partition name. */
    long partitionBytes;

    final Map<TopicPartition, Long> bytesInPerSecond = new HashMap<>();

    private long measurements;

    /** The last answer to the heartbeat of each node. */
    final Map<Integer, HeartbeatTaken> answers = new HashMap<>();

    /** Where a node that registers says that it is. */
    IntFunction<Optional<String>> rack = node -> Optional.empty();

    /** Whether no node goes, so that only moves may take replicas out of sync. */
    private boolean calm;

    private long term = 1;
    private long starts;
    private final Set<TopicPartition> behind = new LinkedHashSet<>();
    private final Map<TopicPartition, List<Integer>> complete = new HashMap<>();
    private ClusterImage seen = ClusterImage.empty("");

    ScaledCluster() {
        this(List.of());
    }

    ScaledCluster(List<InternalTopic> internalTopics) {
        harness = ControllerHarness.leading(
                new ControllerConfig(
                        ControllerHarness.NODE,
                        ControllerHarness.CLUSTER,
                        new TopicDefaults(1, 3, true),
                        Map.of(),
                        Optional.empty(),
                        new Liveness(6_000, 1_000, true, 60_000, REPLACEMENT_MS),
                        internalTopics),
                new PermissivePolicy());
    }

    void join(int... nodes) {
        IntStream.of(nodes).forEach(node -> join(node, Map.of()));
    }

    /** A node that keeps no replicas. */
    void joinStateless(int node) {
        join(node, Map.of(ScalingNodes.STORAGE, (short) 0));
    }

    private void join(int node, Map<String, Short> features) {
        RegisterBroker plain = ControllerHarness.registration(node, rack.apply(node));
        starts++;
        var reply = (ControllerReply.BrokerRegistered) harness.ask(new RegisterBroker(
                node, new Uuid(starts, node), plain.clusterId(), plain.endpoints(), plain.rack(), -1, features));
        harness.ask(new FenceBroker(node, reply.brokerEpoch(), false));
        if (!disks.isEmpty()) {
            beat(harness.broker(node), false); // a real node becomes active by a heartbeat, which has its load
        }
    }

    ControllerReply scaling(String target, String state) {
        return harness.ask(new AlterConfigs(
                List.of(new ConfigAlteration(
                        new ConfigTarget(ConfigTarget.Kind.BROKER, target),
                        List.of(new ConfigChange(
                                state.isEmpty() ? ConfigOperation.DELETE : ConfigOperation.SET,
                                ScalingNodes.KEY,
                                Optional.of(state))))),
                false,
                false));
    }

    void leave(int... nodes) {
        IntStream.of(nodes).forEach(node -> scaling(Integer.toString(node), ScalingNodes.LEAVING));
    }

    /** Time passes; nodes show that they live, and copies catch up, until nothing moves any more. */
    void settle() {
        List<TopicPartition> unused = behind();
        calm = true;
        int quiet = 0;
        for (int round = 0; quiet < 3; round++) {
            assertThat(round).as("rounds").isLessThan(ROUNDS);
            tick();
            quiet = catchUp() ? 0 : quiet + 1;
        }
        calm = false;
    }

    /** Another node leads the metadata log for a moment. */
    void changeController() {
        term += 2;
        harness.step(new LeadershipChanged(term - 1, ControllerHarness.NODE + 1));
        harness.step(new LeadershipChanged(term, ControllerHarness.NODE));
        harness.commitAll();
    }

    void pass(long ms) {
        for (long end = harness.nowMs + ms; harness.nowMs < end; ) {
            tick();
        }
    }

    void tick() {
        harness.nowMs += TICK_MS;
        for (BrokerImage broker : List.copyOf(harness.published().brokers().values())) {
            if (!silent.contains(broker.id())) {
                beat(broker, false);
                if (calm) {
                    List<TopicPartition> unused = behind(); // judges each change by itself
                }
            }
        }
        harness.step(new Ticked());
        harness.commitAll();
        resign();
    }

    private void resign() {
        do {
            if (calm) {
                List<TopicPartition> unused = behind(); // judges each change by itself
            }
        } while (harness.resign(node -> !silent.contains(node)));
    }

    HeartbeatTaken beat(BrokerImage broker, boolean wantShutdown) {
        HeartbeatTaken answer = (HeartbeatTaken) harness.ask(new BrokerHeartbeat(
                broker.id(),
                broker.epoch(),
                harness.published().version(),
                false,
                wantShutdown,
                Map.of(),
                Optional.ofNullable(disks.get(broker.id())).map(disk -> load(broker.id(), disk))));
        answers.put(broker.id(), answer);
        resign();
        return answer;
    }

    private NodeLoad load(int node, long disk) {
        List<NodeLoad.Replica> led = new ArrayList<>();
        List<NodeLoad.Replica> copying = new ArrayList<>();
        for (TopicImage topic : harness.published().topics().values()) {
            for (PartitionImage it : topic.partitions()) {
                if (it.leader() == node) {
                    led.add(new NodeLoad.Replica(
                            topic.id(),
                            it.index(),
                            partitionBytes,
                            bytesInPerSecond.getOrDefault(new TopicPartition(topic.name(), it.index()), 0L)));
                }
                if (it.addingReplicas().contains(node) && !it.isr().contains(node)) {
                    copying.add(new NodeLoad.Replica(topic.id(), it.index(), 0, 0));
                }
            }
        }
        long used = usedBytes(node);
        return new NodeLoad(++measurements, used, disk - used, true, true, led, copying);
    }

    /** A replica that has caught up keeps its data when it is out of sync again. */
    long usedBytes(int node) {
        long replicas = 0;
        for (TopicImage topic : harness.published().topics().values()) {
            for (PartitionImage it : topic.partitions()) {
                if (it.replicas().contains(node)
                        && (!it.addingReplicas().contains(node)
                                || complete.getOrDefault(new TopicPartition(topic.name(), it.index()), List.of())
                                        .contains(node))) {
                    replicas++;
                }
            }
        }
        return replicas * partitionBytes;
    }

    /** Every replica that may do so comes into sync; whether there was any. */
    boolean catchUp() {
        return catchUp(Integer.MAX_VALUE);
    }

    /** @param most how many partitions catch up */
    boolean catchUp(int most) {
        int left = most;
        boolean any = false;
        for (TopicPartition name : behind()) {
            PartitionImage now = harness.published()
                    .partition(name.topic(), name.partition())
                    .orElseThrow();
            assertThat(now.isr().size()).as("copies in sync of %s", now).isPositive();
            List<Integer> isr = now.replicas().stream()
                    .filter(node -> BrokerChanges.isActive(node, harness.published()))
                    .toList();
            if (now.leader() != PartitionImage.NO_LEADER && !now.isr().containsAll(isr) && left-- > 0) {
                isr.stream().filter(it -> !now.isr().contains(it)).forEach(it -> copies.add(name + " to " + it));
                any = true;
                complete.put(name, isr);
                alter(harness.published().topic(name.topic()).orElseThrow().id(), now, isr);
            }
        }
        resign();
        return any;
    }

    /** Partitions with a replica that is not in sync. Checks only the changes since the last call. */
    private List<TopicPartition> behind() {
        ClusterImage image = harness.published();
        for (TopicDifference topic : image.topicsSince(seen)) {
            String name = Objects.requireNonNull(topic.now()).name();
            topic.forEachPartition((index, was, is) -> {
                TopicPartition partition = new TopicPartition(name, index);
                if (calm && was != null && is != null) {
                    assertThat(is.isr().size())
                            .as("copies in sync, before %s, now %s", was, is)
                            .isGreaterThanOrEqualTo(Math.min(was.isr().size(), wantedCopies(was, is)));
                }
                if (Objects.requireNonNull(is).isr().size() < is.replicas().size()) {
                    behind.add(partition);
                } else {
                    behind.remove(partition);
                }
            });
        }
        seen = image;
        return List.copyOf(behind);
    }

    /** One image can both complete a planned shrink and begin to add a replica. The shrink is then judged by its own target. */
    private static int wantedCopies(PartitionImage was, PartitionImage is) {
        int target = is.replicas().size() - is.removingReplicas().size();
        boolean hasShrunk = !was.removingReplicas().isEmpty()
                && Collections.disjoint(was.removingReplicas(), is.replicas())
                && is.partitionEpoch() > was.partitionEpoch() + 1;
        return hasShrunk
                ? Math.min(
                        target, was.replicas().size() - was.removingReplicas().size())
                : target;
    }

    private void alter(Uuid topic, PartitionImage partition, List<Integer> isr) {
        int leader = partition.leader();
        List<IsrMember> members = isr.stream().map(it -> new IsrMember(it, -1)).toList();
        harness.ask(new AlterPartition(
                leader,
                harness.broker(leader).epoch(),
                List.of(new IsrChange(
                        topic, partition.index(), partition.leaderEpoch(), partition.partitionEpoch(), members))));
    }

    /** By topic: how many replicas, or preferred leaders, each of the nodes has. */
    List<List<Integer>> shares(boolean leaders, int... nodes) {
        List<List<Integer>> shares = new ArrayList<>();
        for (TopicImage topic : harness.published().topics().values()) {
            Map<Integer, Integer> counts = new HashMap<>();
            topic.partitions().forEach(it -> (leaders ? it.replicas().subList(0, 1) : it.replicas())
                    .forEach(node -> counts.merge(node, 1, Integer::sum)));
            assertThat(counts.keySet()).isSubsetOf(IntStream.of(nodes).boxed().toList());
            shares.add(IntStream.of(nodes)
                    .mapToObj(it -> counts.getOrDefault(it, 0))
                    .toList());
        }
        return shares;
    }

    void assertEven(int... nodes) {
        for (boolean leaders : new boolean[] {false, true}) {
            assertThat(shares(leaders, nodes))
                    .as(leaders ? "leaders" : "replicas")
                    .allSatisfy(counts -> assertThat(counts.stream()
                                            .mapToInt(it -> it)
                                            .max()
                                            .orElseThrow()
                                    - counts.stream().mapToInt(it -> it).min().orElseThrow())
                            .isLessThanOrEqualTo(1));
        }
    }

    /** Partitions of topic "a" that a node leads. */
    List<Integer> ledBy(int node) {
        return harness.published().topic("a").orElseThrow().partitions().stream()
                .filter(it -> it.leader() == node)
                .map(PartitionImage::index)
                .toList();
    }

    /** Of a partition of topic "a". */
    int leader(int partition) {
        return harness.published().partition("a", partition).orElseThrow().leader();
    }

    int replicas() {
        return harness.published().topics().values().stream()
                .flatMap(it -> it.partitions().stream())
                .mapToInt(it -> it.replicas().size())
                .sum();
    }
}
