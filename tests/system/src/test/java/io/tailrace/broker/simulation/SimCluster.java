// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.platform.SimStore;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/** The machines of one simulation, and the network between them. */
final class SimCluster {

    static final String CLUSTER_ID = "c2ltdWxhdGVkLWNsdXN0ZQ";

    final Scheduler scheduler;
    final Plan plan;
    final Network network;
    final SimStore store;
    final SimStore backupStore;
    final SimQuorum quorum;
    final DiskDamage diskDamage;
    final StoreFaults storeFaults;
    final Oracle oracle = new Oracle(this);

    /** The nodes whose event bus carries only pings, which have their own connections in a real cluster. */
    final Set<Integer> cutBuses = new HashSet<>();

    private final Path metadataRoot;
    private final NavigableMap<Integer, Host> hosts = new TreeMap<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private ClusterImage image = ClusterImage.empty(CLUSTER_ID);

    /** @param metadataRoot a real directory for the note of each node's clean shutdown */
    SimCluster(Scheduler scheduler, Plan plan, Path metadataRoot) {
        this.scheduler = scheduler;
        this.plan = plan;
        this.store = new SimStore(scheduler, "the remote store");
        this.backupStore = new SimStore(scheduler, "the backup's store");
        this.metadataRoot = metadataRoot;
        this.network = new Network(
                scheduler, Plan.NETWORK_BYTES_PER_SECOND, plan.pace().networkLatencyNanos());
        this.quorum = new SimQuorum(scheduler, network);
        this.diskDamage = new DiskDamage(this);
        this.storeFaults = new StoreFaults(this);
    }

    /** Adds a machine with an empty disk, and starts its node. */
    Host addHost() {
        int id = hosts.size() + 1;
        Host host = new Host(this, id, metadataRoot.resolve("node-" + id));
        hosts.put(id, host);
        host.start();
        return host;
    }

    Optional<Host> host(int id) {
        return Optional.ofNullable(hosts.get(id));
    }

    boolean hasUnusedId() {
        return hosts.size() < Plan.MAX_NODES;
    }

    /** Returns the hosts that have not left the cluster. */
    List<Host> hosts() {
        return hosts.values().stream().filter(host -> !host.isRetired()).toList();
    }

    /** Returns the newest image that any node has applied. */
    ClusterImage image() {
        for (Host host : hosts.values()) {
            if (host.isUp() && host.node().core() != null) {
                onImage(host.node().core().metadata().image());
            }
        }
        return image;
    }

    void onImage(ClusterImage applied) {
        if (applied.version() > image.version()) {
            requireEndedLeases(applied);
            image = applied;
            storeFaults.onImage(applied);
        }
    }

    /** A node that this image fences must not hold its lease before it knows that. */
    private void requireEndedLeases(ClusterImage next) {
        for (Host host : hosts.values()) {
            BrokerImage broker = next.brokers().get(host.id());
            if (broker != null && broker.fenced() && host.isServing()) {
                MetadataView view = host.node().core().metadata();
                BrokerImage known = view.image().brokers().get(host.id());
                oracle.require(
                        known == null
                                || known.fenced()
                                || view.image().version() > next.version()
                                || !view.standing().isCurrent(),
                        () -> "FENCED_WITH_LEASE: node " + host.id());
            }
        }
    }

    PartitionImage imageOf(TopicPartition partition) {
        return image().partition(partition.topic(), partition.partition()).orElseThrow();
    }

    List<TopicPartition> partitions() {
        return image().topics().values().stream()
                .flatMap(topic -> IntStream.range(0, topic.partitions().size())
                        .mapToObj(index -> new TopicPartition(topic.name(), index)))
                .toList();
    }

    /** Describes the nodes that do not serve, and the partitions with a replica that is not in sync. */
    List<String> defects() {
        List<String> defects = new ArrayList<>();
        for (Host host : hosts()) {
            BrokerImage broker = image.brokers().get(host.id());
            if (!host.isServing() || broker == null || !broker.active()) {
                defects.add("node " + host.id() + " does not serve");
            }
        }
        for (TopicImage topic : image.topics().values()) {
            for (PartitionImage it : topic.partitions()) {
                if (it.leader() < 0
                        || it.isr().size() < it.replicas().size()
                        || !it.removingReplicas().isEmpty()) {
                    defects.add(topic.name() + " has " + it);
                }
            }
        }
        return defects;
    }

    void count(String name) {
        counts.merge(name, 1L, Long::sum);
    }

    long countOf(String name) {
        return counts.getOrDefault(name, 0L);
    }

    Map<String, Long> counts() {
        return counts;
    }
}
