// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.CRDTReplicationConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.MultiMapConfig;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.spi.properties.ClusterProperty;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Configures Hazelcast in code. It reads no file, and all features except membership are off. The community edition has
 * neither TLS nor authentication: {@link EncryptedMembers} lets only nodes reach it.
 *
 * <p>Hazelcast reports a dead member after half a second, because its connections break, and a hung one after
 * {@link #SUSPECT_TIMEOUT_S}. Both reports are only hints.
 */
public final class HazelcastMembership {

    /**
     * The controller's own messages detect a hung process much earlier. This timeout is longer than most pauses, so
     * that a paused member need not rejoin.
     */
    static final int SUSPECT_TIMEOUT_S = 25;

    /** If the oldest member hangs, a joining node must wait until the others have removed it. */
    private static final int JOIN_TIMEOUT_S = 60;

    /** Each heartbeat wakes six threads of the receiving member. */
    private static final int HEARTBEAT_S = 5;

    /** Binds an address that no interface lists, such as 127.0.0.11. Hazelcast's list of interfaces rejects those. */
    private static final String BIND_ADDRESS = "hazelcast.local.localAddress";

    private static final int NEVER_MS = Integer.MAX_VALUE;

    private HazelcastMembership() {}

    public static Config configure(MembershipConfig membership) {
        MemberClock.install();
        Config config = new Config();
        config.setClusterName(membership.clusterName());
        config.setInstanceName("tailrace-" + membership.nodeId() + "-" + membership.port());
        properties(membership, config);
        network(membership, config.getAdvancedNetworkConfig());
        config.getJetConfig().setEnabled(false);
        // No CRDT is used, but their replication runs once a second by default.
        config.setCRDTReplicationConfig(new CRDTReplicationConfig().setReplicationPeriodMillis(NEVER_MS));
        config.getMetricsConfig().setEnabled(false);
        config.getMultiMapConfigs()
                .put(
                        "__vertx.subs",
                        new MultiMapConfig("__vertx.subs")
                                .setBackupCount(1)
                                .setValueCollectionType(MultiMapConfig.ValueCollectionType.SET));
        config.getMapConfig("__vertx.nodeInfo").setBackupCount(1);
        config.getMapConfig("__vertx.haInfo").setBackupCount(1);
        filter(config);
        return config;
    }

    /** Joins the other members, or starts alone if there are none. Blocks for several seconds. */
    public static HazelcastInstance join(Config config, NodeTls tls, OlderNodes older) {
        MemberContext context = tls.isOn() ? new EncryptedMembers(tls, older) : new MemberContext();
        return HazelcastInstanceFactory.newHazelcastInstance(config, config.getInstanceName(), context);
    }

    private static void properties(MembershipConfig membership, Config config) {
        config.setProperty(ClusterProperty.PHONE_HOME_ENABLED.getName(), "false");
        config.setProperty(ClusterProperty.SHUTDOWNHOOK_ENABLED.getName(), "false");
        // The details include the cluster name, which is derived from the secret.
        config.setProperty(ClusterProperty.LOGGING_ENABLE_DETAILS.getName(), "false");
        config.setProperty(ClusterProperty.LOGGING_TYPE.getName(), "slf4j");
        config.setProperty(ClusterProperty.WAIT_SECONDS_BEFORE_JOIN.getName(), "0");
        config.setProperty(ClusterProperty.MAX_JOIN_SECONDS.getName(), Integer.toString(JOIN_TIMEOUT_S));
        config.setProperty(ClusterProperty.HEARTBEAT_INTERVAL_SECONDS.getName(), Integer.toString(HEARTBEAT_S));
        config.setProperty(ClusterProperty.MAX_NO_HEARTBEAT_SECONDS.getName(), Integer.toString(SUSPECT_TIMEOUT_S));
        // The target of a split-brain merge may hang by then.
        config.setProperty(ClusterProperty.MAX_JOIN_MERGE_TARGET_SECONDS.getName(), "4");
        config.setProperty(ClusterProperty.MERGE_FIRST_RUN_DELAY_SECONDS.getName(), "3");
        config.setProperty(ClusterProperty.MERGE_NEXT_RUN_DELAY_SECONDS.getName(), "3");
        config.setProperty(ClusterProperty.OPERATION_CALL_TIMEOUT_MILLIS.getName(), "20000");
        quiet(config);
        config.setProperty(
                ClusterProperty.SOCKET_BIND_ANY.getName(), Boolean.toString(isEverywhere(membership.host())));
        if (!isEverywhere(membership.host())) {
            config.setProperty(BIND_ADDRESS, address(membership.host()));
        }
    }

    /**
     * Reduces Hazelcast's threads and background tasks. It stores almost no data here, so they would only wake the
     * node.
     */
    private static void quiet(Config config) {
        config.setProperty(ClusterProperty.PARTITION_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.PARTITION_OPERATION_THREAD_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.GENERIC_OPERATION_THREAD_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.EVENT_THREAD_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.IO_INPUT_THREAD_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.IO_OUTPUT_THREAD_COUNT.getName(), "1");
        config.setProperty(ClusterProperty.IO_BALANCER_INTERVAL_SECONDS.getName(), "86400");
        config.setProperty(ClusterProperty.SLOW_OPERATION_DETECTOR_ENABLED.getName(), "false");
        config.setProperty(ClusterProperty.HEALTH_MONITORING_LEVEL.getName(), "OFF");
    }

    /**
     * Uses Hazelcast's advanced network, in which a port serves one protocol: here only members, and no clients, REST
     * or memcache. The simple network also has a bug (UnifiedProtocolEncoder of 5.7). While it waits for the first
     * three bytes of a hung member, the writer thread spins, so the remaining members do not find each other.
     */
    private static void network(MembershipConfig membership, AdvancedNetworkConfig network) {
        ServerSocketEndpointConfig members = new ServerSocketEndpointConfig()
                .setPort(membership.port())
                .setPortAutoIncrement(false)
                .setReuseAddress(true)
                .setPublicAddress(membership.publicHost() + ":" + membership.port());
        JoinConfig join = new JoinConfig();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.setTcpIpConfig(new NamedMembers(membership.members()));
        join.getTcpIpConfig().setEnabled(true).setConnectionTimeoutSeconds(2);
        network.setEnabled(true).setMemberEndpointConfig(members).setJoin(join);
    }

    private static boolean isEverywhere(String host) {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    private static String address(String host) {
        try {
            return InetAddress.getByName(host).getHostAddress();
        } catch (UnknownHostException e) {
            throw new UncheckedIOException("the host of cluster.listener cannot be resolved: " + host, e);
        }
    }

    /** Restricts Java deserialization to the classes that Vert.x's cluster manager and Hazelcast send. */
    private static void filter(Config config) {
        JavaSerializationFilterConfig filter = new JavaSerializationFilterConfig().setDefaultsDisabled(true);
        filter.getWhitelist()
                .addPrefixes(
                        "io.vertx.spi.cluster.hazelcast.impl",
                        "com.hazelcast",
                        "java.lang.",
                        "java.util.",
                        "[Ljava.lang.",
                        "[Ljava.util.",
                        "[Lcom.hazelcast");
        config.getSerializationConfig().setJavaSerializationFilterConfig(filter);
    }
}
