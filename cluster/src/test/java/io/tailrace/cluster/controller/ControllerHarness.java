// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.ControllerConfig.FeatureLevels;
import io.tailrace.cluster.controller.ControllerConfig.Liveness;
import io.tailrace.cluster.controller.ControllerConfig.TopicDefaults;
import io.tailrace.cluster.controller.ControllerEffect.Append;
import io.tailrace.cluster.controller.ControllerEffect.Publish;
import io.tailrace.cluster.controller.ControllerEffect.Reply;
import io.tailrace.cluster.controller.ControllerEvent.Committed;
import io.tailrace.cluster.controller.ControllerEvent.LeadershipChanged;
import io.tailrace.cluster.controller.ControllerEvent.Submitted;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.AlteredPartition;
import io.tailrace.cluster.metadata.ControllerReply.PartitionsAltered;
import io.tailrace.cluster.metadata.ControllerReply.TopicsCreated;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.AlterPartition;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.IsrMember;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.RegisterBroker;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** A controller with a log in memory. Entries are committed when the test says so, or at once by {@link #ask}. */
public final class ControllerHarness {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    public static final int NODE = 1;
    public static final String CLUSTER = "test-cluster";

    public static final Liveness LIVENESS = new Liveness(6_000, 1_000, true, 60_000);

    final Controller controller;
    public final List<byte[]> log = new ArrayList<>();
    public final List<ControllerEffect> effects = new ArrayList<>();
    public final Map<Long, ControllerReply> replies = new LinkedHashMap<>();
    private final Deque<byte[]> underWay = new ArrayDeque<>();
    private ClusterImage published = ClusterImage.empty("");
    public long nowMs;

    /** CPU time of the controller: in all steps, and in the longest one. */
    public long cpuNs;

    public long longestNs;
    private long nextRequest;
    private final ReplicaIndex index = new ReplicaIndex();

    ControllerHarness(ControllerConfig config, ConfigPolicy policy) {
        controller = new Controller(config, policy);
    }

    static ControllerConfig config() {
        return new ControllerConfig(
                NODE,
                CLUSTER,
                new TopicDefaults(3, 1, true),
                Map.of(
                        "metadata.version", new FeatureLevels((short) 7, (short) 29, (short) 29),
                        "transaction.version", new FeatureLevels((short) 0, (short) 2, (short) 2)));
    }

    /** Returns an active controller whose own node, 1, is registered. */
    static ControllerHarness leading() {
        return leading(config(), new PermissivePolicy());
    }

    public static ControllerHarness leading(ControllerConfig config, ConfigPolicy policy) {
        ControllerHarness harness = new ControllerHarness(config, policy);
        harness.step(new LeadershipChanged(1, NODE));
        harness.commitAll();
        harness.ask(registration(NODE, Optional.empty()));
        return harness;
    }

    /** Returns an active controller with the nodes 1 (its own), 2 and 3. */
    public static ControllerHarness leadingThree() {
        return leading(
                        new ControllerConfig(
                                NODE, CLUSTER, new TopicDefaults(1, 1, true), Map.of(), Optional.empty(), LIVENESS),
                        new PermissivePolicy())
                .withNodes("a", "a");
    }

    /** Adds nodes 2 and up, each unfenced, in the racks given. */
    public ControllerHarness withNodes(String... racks) {
        for (int i = 0; i < racks.length; i++) {
            int node = i + 2;
            var reply = (ControllerReply.BrokerRegistered) ask(registration(node, Optional.of(racks[i])));
            ask(new ControllerRequest.FenceBroker(node, reply.brokerEpoch(), false));
        }
        return this;
    }

    public static RegisterBroker registration(int node, Optional<String> rack) {
        return new RegisterBroker(
                node,
                new Uuid(9, node),
                CLUSTER,
                List.of(new Endpoint("PLAIN", "PLAINTEXT", "host" + node, 9092)),
                rack);
    }

    public static NewTopic topic(String name, int partitions, int factor) {
        return new NewTopic(name, partitions, factor, new TreeMap<>(), Map.of());
    }

    public static CreateTopics create(NewTopic... topics) {
        return new CreateTopics(List.of(topics), false);
    }

    public Uuid created(String name, int partitions, int factor) {
        var reply = (TopicsCreated) ask(create(topic(name, partitions, factor)));
        if (!reply.topics().get(0).outcome().isOk()) {
            throw new AssertionError(reply);
        }
        return reply.topics().get(0).id();
    }

    /** Creates topic "t" with one partition on these replicas. */
    public Uuid place(int minInSync, Integer... replicas) {
        ask(create(new NewTopic(
                "t",
                -1,
                -1,
                new TreeMap<>(Map.of(0, List.of(replicas))),
                Map.of("min.insync.replicas", Optional.of(Integer.toString(minInSync))))));
        return id();
    }

    /** Returns the id of topic "t". */
    public Uuid id() {
        return published().topic("t").orElseThrow().id();
    }

    /** Returns partition 0 of topic "t". */
    public PartitionImage partition() {
        return published().partition("t", 0).orElseThrow();
    }

    public BrokerImage broker(int node) {
        return Optional.ofNullable(published().brokers().get(node)).orElseThrow();
    }

    /** Returns a proposal of this ISR for {@link #partition}. An unregistered node gets an arbitrary broker epoch. */
    public IsrChange inSync(Integer... isr) {
        PartitionImage now = partition();
        return inSync(now.leaderEpoch(), now.partitionEpoch(), isr);
    }

    public IsrChange inSync(int leaderEpoch, int partitionEpoch, Integer... isr) {
        List<IsrMember> members = Stream.of(isr)
                .map(node -> new IsrMember(
                        node,
                        Optional.ofNullable(published().brokers().get(node))
                                .map(BrokerImage::epoch)
                                .orElse(7L)))
                .toList();
        return new IsrChange(id(), 0, leaderEpoch, partitionEpoch, members);
    }

    /** Proposes a change of {@link #partition} as this leader, and returns the reply. */
    public AlteredPartition alter(int leader, IsrChange change) {
        var reply = (PartitionsAltered)
                ask(new AlterPartition(leader, broker(leader).epoch(), List.of(change)));
        return reply.partitions().get(0);
    }

    /** Lets all leaders complete their handovers, as running nodes do. Returns true if there was one. */
    public boolean resign() {
        return resign(any -> true);
    }

    public boolean resign(IntPredicate isRunning) {
        boolean hasResigned = false;
        for (TopicPartition name : List.copyOf(index.handingOver(published))) {
            TopicImage topic = published.topic(name.topic()).orElseThrow();
            PartitionImage now = topic.partitions().get(name.partition());
            if (now.handingOver() && isRunning.test(now.leader())) {
                List<IsrMember> isr =
                        now.isr().stream().map(it -> new IsrMember(it, -1)).toList();
                alter(
                        now.leader(),
                        new IsrChange(
                                topic.id(),
                                now.index(),
                                now.leaderEpoch(),
                                now.partitionEpoch(),
                                isr,
                                List.of(),
                                true));
                hasResigned = true;
            }
        }
        return hasResigned;
    }

    /** Sends the request, commits all entries, and returns the reply. */
    public ControllerReply ask(ControllerRequest request) {
        long id = submit(request);
        commitAll();
        return Optional.ofNullable(replies.get(id)).orElseThrow();
    }

    public long submit(ControllerRequest request) {
        long id = nextRequest++;
        step(new Submitted(id, request, new TopicIds.Seed(11 + id, 13 + id)));
        return id;
    }

    boolean commitOne() {
        byte[] entry = underWay.poll();
        if (entry == null) {
            return false;
        }
        log.add(entry);
        step(new Committed(new LogPosition(1, log.size() - 1), entry));
        return true;
    }

    public void commitAll() {
        while (commitOne()) {
            continue;
        }
    }

    public List<ControllerEffect> step(ControllerEvent event) {
        long beforeNs = THREADS.getCurrentThreadCpuTime();
        List<ControllerEffect> now = controller.step(event, nowMs);
        long tookNs = THREADS.getCurrentThreadCpuTime() - beforeNs;
        cpuNs += tookNs;
        longestNs = Math.max(longestNs, tookNs);
        for (ControllerEffect effect : now) {
            if (effect instanceof Append it) {
                if (!underWay.isEmpty()) {
                    throw new AssertionError("two entries under way");
                }
                underWay.add(it.entry());
            } else if (effect instanceof Reply it) {
                if (it.version() > published().version()) {
                    throw new AssertionError("a reply before its image");
                }
                replies.put(it.requestId(), it.reply());
            } else if (effect instanceof Publish it) {
                published = it.image();
            }
            effects.add(effect);
        }
        return now;
    }

    /** Returns the last image that was published to the node. */
    public ClusterImage published() {
        return published;
    }

    void loseUnderWay() {
        underWay.clear();
    }
}
