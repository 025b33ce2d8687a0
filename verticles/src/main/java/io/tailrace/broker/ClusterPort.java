// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.backup.restore.RestoreNote;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.peer.ClusterFormation;
import io.tailrace.broker.peer.ClusterFormation.Identity;
import io.tailrace.broker.peer.DirectMembership;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerSecret;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.broker.peer.QuorumTransport;
import io.tailrace.broker.quorum.PeerTransport;
import io.tailrace.broker.quorum.QuorumConfig;
import io.tailrace.broker.quorum.RatisMetadataLog;
import io.tailrace.broker.replication.LinkReplicaTransport;
import io.tailrace.broker.replication.ReplicaTransport;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.cluster.metadata.MetadataLog;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * This node's place among the others: its cluster port, and what it found out there. A node alone has no port and begins its own cluster.
 */
final class ClusterPort implements ClusterLinks {

    /** A voter needs an address; it is not dialled while there is no other voter. */
    private static final String NO_ADDRESS = "127.0.0.1:1";

    private final BrokerConfig config;
    private final PeerTransport transport;
    private final Optional<ClusterFormation> formation;
    private final Optional<PeerVerticle> peers;
    private final Optional<DirectMembership> membership;
    private final Identity identity;

    private ClusterPort(
            BrokerConfig config,
            PeerTransport transport,
            Optional<ClusterFormation> formation,
            Optional<PeerVerticle> peers,
            Optional<DirectMembership> membership,
            Identity identity) {
        this.config = config;
        this.peers = peers;
        this.membership = membership;
        this.transport = transport;
        this.formation = formation;
        this.identity = identity;
    }

    /**
     * Opens the cluster port, if there is to be one, and finds out which cluster this node belongs to.
     *
     * @param tls how this node speaks to others; empty for a node alone
     */
    static Future<ClusterPort> take(Vertx vertx, BrokerConfig config, Optional<NodeTls> tls) {
        ClusterConfig cluster = config.cluster();
        if (tls.isEmpty() || !(((VertxInternal) vertx).clusterManager() instanceof DirectMembership membership)) {
            return Future.succeededFuture(new ClusterPort(
                    config,
                    PeerTransport.none(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    new Identity(Optional.empty(), true)));
        }
        PeerVerticle peers =
                new PeerVerticle(cluster.listener().orElseThrow(), new PeerSecret(cluster.secret()), tls.get());
        LinkReplicaTransport.Nodes.announce(peers, config.node().shards());
        ClusterFormation formation =
                new ClusterFormation(vertx, peers, membership.endpoints(), cluster.bootstrap(), cluster.beginNodes());
        formation.onGreeting(membership::greeted);
        if (!config.node().stores()) {
            formation.onlyObserve();
        }
        if (RestoreNote.exists(config.metadata().dir())) {
            formation.restored();
        }
        QuorumTransport transport = new QuorumTransport(peers, formation::addressOf);
        return vertx.deployVerticle(peers)
                .compose(id -> vertx.executeBlocking(
                        () -> MetaProperties.find(config.storage().dirs())))
                .compose(known -> formation.identify(known.map(MetaProperties::clusterId), hasLog(config)))
                .map(identity -> new ClusterPort(
                        config,
                        transport,
                        Optional.of(formation),
                        Optional.of(peers),
                        Optional.of(membership),
                        identity));
    }

    private static boolean hasLog(BrokerConfig config) {
        return Files.isDirectory(logDir(config));
    }

    private static Path logDir(BrokerConfig config) {
        return config.metadata().dir().resolve("__cluster_metadata");
    }

    /** The cluster that the others say this is; empty if this node's data decides. */
    Optional<String> clusterId() {
        return identity.clusterId();
    }

    /** The cluster port; empty for a node alone. */
    Optional<PeerVerticle> peers() {
        return peers;
    }

    /** How the event bus finds other nodes; empty for a node alone. */
    Optional<DirectMembership> membership() {
        return membership;
    }

    @Override
    public Optional<Context> bus() {
        return membership.flatMap(DirectMembership::bus);
    }

    @Override
    public long membershipSilenceMs(int nodeId) {
        return membership.map(it -> it.silenceMs(nodeId)).orElse(Long.MAX_VALUE);
    }

    /** Returns why this node is not ready, if another cluster serves at its configured addresses. */
    Optional<String> conflict() {
        return formation.flatMap(ClusterFormation::conflict);
    }

    @Override
    public MetadataLog metadataLog(MetaProperties directory) {
        return new RatisMetadataLog(quorum(directory), transport);
    }

    @Override
    public ReplicaTransport replicaTransport(Vertx vertx) {
        return peers.isEmpty() || membership.isEmpty()
                ? ReplicaTransport.none()
                : new LinkReplicaTransport(
                        vertx, new LinkReplicaTransport.Nodes(peers.get(), membership.get()::addressOf));
    }

    @Override
    public void onTrouble(IntConsumer ended, IntConsumer silent) {
        if (transport instanceof QuorumTransport it) {
            it.onEnded(ended);
            it.onSilent(silent);
        }
    }

    /** How this node takes part in the metadata log. */
    private QuorumConfig quorum(MetaProperties directory) {
        String address =
                config.cluster().advertised().map(PeerAddress::toString).orElse(NO_ADDRESS);
        QuorumConfig.Voter self = new QuorumConfig.Voter(config.node().id(), directory.directoryId(), address);
        long snapshotBytes = config.metadata().snapshotBytes();
        return identity.begins()
                ? QuorumConfig.single(logDir(config), directory.clusterId(), self, snapshotBytes)
                : QuorumConfig.joining(logDir(config), directory.clusterId(), self, snapshotBytes);
    }

    @Override
    public void takePart(MetaProperties directory, MetadataLog log, BooleanSupplier inTouch, Runnable removed) {
        formation.ifPresent(it -> it.onRemoval(inTouch, removed));
        formation.ifPresent(it -> it.takePart(
                directory.clusterId(),
                directory.directoryId(),
                log::describe,
                (node, directoryId, address, observes) -> Future.fromCompletionStage(log.admit(
                        node,
                        directoryId,
                        address.toString(),
                        observes ? 0 : config.cluster().voters()))));
    }

    @Override
    public void leave() {
        formation.ifPresent(ClusterFormation::stop);
    }
}
