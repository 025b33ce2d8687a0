// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.backup.restore.RestoreNote;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.controller.PingLinks;
import io.tailrace.broker.peer.ClusterFormation;
import io.tailrace.broker.peer.ClusterFormation.Identity;
import io.tailrace.broker.peer.DirectMembership;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerSecret;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.broker.peer.PingStreams;
import io.tailrace.broker.peer.QuorumTransport;
import io.tailrace.broker.quorum.Lineage;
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
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * This node's place among the others: its cluster port, and what it found out there. A node alone has no port and begins its own cluster.
 */
final class ClusterPort implements ClusterLinks {

    /** A voter needs an address; it is not dialled while there is no other voter. */
    static final String NO_ADDRESS = "127.0.0.1:1";

    private final BrokerConfig config;
    private final FoundStorage storage;
    private final PeerTransport transport;
    private final Optional<ClusterFormation> formation;
    private final Optional<PeerVerticle> peers;
    private final Optional<DirectMembership> membership;
    private final Identity identity;

    private ClusterPort(
            BrokerConfig config,
            FoundStorage storage,
            PeerTransport transport,
            Optional<ClusterFormation> formation,
            Optional<PeerVerticle> peers,
            Optional<DirectMembership> membership,
            Identity identity) {
        this.config = config;
        this.storage = storage;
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
    static Future<ClusterPort> take(Vertx vertx, BrokerConfig config, FoundStorage storage, Optional<NodeTls> tls) {
        ClusterConfig cluster = config.cluster();
        if (tls.isEmpty() || !(((VertxInternal) vertx).clusterManager() instanceof DirectMembership membership)) {
            return Future.succeededFuture(new ClusterPort(
                    config,
                    storage,
                    PeerTransport.none(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    new Identity(Optional.empty(), true)));
        }
        PeerVerticle peers = new PeerVerticle(
                cluster.listener().orElseThrow(),
                new PeerSecret(cluster.secret(), cluster.acceptedSecret()),
                tls.get());
        LinkReplicaTransport.Nodes.announce(peers, config.node().shards());
        ClusterFormation formation =
                new ClusterFormation(vertx, peers, membership.endpoints(), cluster.bootstrap(), cluster.beginNodes());
        formation.onGreeting(membership::greeted);
        if (!config.node().stores()) {
            formation.onlyObserve();
        }
        if (storage.state() == FoundStorage.State.LOST) {
            formation.onlyJoin();
        }
        if (RestoreNote.exists(config.metadata().dir())) {
            formation.restored();
        }
        QuorumTransport transport = new QuorumTransport(peers, formation::addressOf, formation::isTooOld);
        return vertx.deployVerticle(peers)
                .compose(id -> formation.identify(
                        storage.lineage().map(Lineage::toString), storage.state() == FoundStorage.State.FOUND))
                .compose(identity -> formation.checkReleases().map(identity))
                .map(identity -> new ClusterPort(
                        config,
                        storage,
                        transport,
                        Optional.of(formation),
                        Optional.of(peers),
                        Optional.of(membership),
                        identity));
    }

    /** The cluster that the others say this is; empty if this node's data decides. */
    Optional<Lineage> joined() {
        return identity.clusterId().map(Lineage::parse);
    }

    private String lineage(MetaProperties directory) {
        return joined().or(storage::lineage).map(Lineage::toString).orElse(directory.clusterId());
    }

    @Override
    public String voterId(MetaProperties directory) {
        return storage.voterId().orElse(directory.directoryId());
    }

    /** @param listener called with the reason if the other nodes refuse this one, so that it must stop */
    void onRefusal(Consumer<Throwable> listener) {
        formation.ifPresent(it -> it.refusal().onSuccess(listener::accept));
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
    public PingLinks pingLinks(Vertx vertx) {
        return peers.isEmpty() || membership.isEmpty()
                ? PingLinks.none(vertx)
                : new PingStreams(
                        vertx,
                        peers.get(),
                        membership.get()::addressOf,
                        config.cluster().timeouts().maxNodeMs());
    }

    /** See {@link ClusterFormation#conflict}. */
    Optional<String> conflict() {
        return formation.flatMap(ClusterFormation::conflict);
    }

    @Override
    public MetadataLog metadataLog(MetaProperties directory) {
        return new RatisMetadataLog(quorum(directory).with(config.cluster().timeouts()), transport);
    }

    @Override
    public ReplicaTransport replicaTransport(Vertx vertx) {
        return peers.isEmpty() || membership.isEmpty()
                ? ReplicaTransport.none()
                : new LinkReplicaTransport(
                        vertx, new LinkReplicaTransport.Nodes(peers.get(), membership.get()::addressOf));
    }

    @Override
    public void onEnded(IntConsumer listener) {
        if (transport instanceof QuorumTransport it) {
            it.onEnded(listener);
        }
    }

    /** How this node takes part in the metadata log. */
    private QuorumConfig quorum(MetaProperties directory) {
        String address =
                config.cluster().advertised().map(PeerAddress::toString).orElse(NO_ADDRESS);
        QuorumConfig.Voter self = new QuorumConfig.Voter(config.node().id(), voterId(directory), address);
        long snapshotBytes = config.metadata().snapshotBytes();
        return identity.begins()
                ? QuorumConfig.single(storage.log().folder(), lineage(directory), self, snapshotBytes)
                : QuorumConfig.joining(storage.log().folder(), lineage(directory), self, snapshotBytes);
    }

    @Override
    public void takePart(MetaProperties directory, MetadataLog log, BooleanSupplier inTouch, Runnable removed) {
        formation.ifPresent(it -> it.onRemoval(inTouch, removed));
        formation.ifPresent(it -> it.takePart(
                lineage(directory),
                voterId(directory),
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
