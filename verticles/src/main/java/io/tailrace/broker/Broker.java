// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.access.Gatekeeper;
import io.tailrace.broker.api.ApiCallVerticle;
import io.tailrace.broker.api.NodeProperties;
import io.tailrace.broker.audit.AuditLog;
import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.CleanerConfig;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.config.GroupConfig;
import io.tailrace.broker.config.ScrubConfig;
import io.tailrace.broker.gateway.ClusterApis;
import io.tailrace.broker.gateway.ClusterLogs;
import io.tailrace.broker.group.GroupCoordinatorVerticle;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.GroupLags;
import io.tailrace.broker.log.CleanerVerticle;
import io.tailrace.broker.log.LogMemoryShare;
import io.tailrace.broker.log.MovePace;
import io.tailrace.broker.log.OpenFileShare;
import io.tailrace.broker.log.PartitionLogVerticle;
import io.tailrace.broker.log.ScrubVerticle;
import io.tailrace.broker.log.ShardPorts;
import io.tailrace.broker.log.ShardRules;
import io.tailrace.broker.log.SyncPriority;
import io.tailrace.broker.metrics.KafkaMBeans;
import io.tailrace.broker.metrics.NodeMetrics;
import io.tailrace.broker.metrics.Scrape;
import io.tailrace.broker.net.KafkaWebSockets;
import io.tailrace.broker.net.ListenerPorts;
import io.tailrace.broker.net.RequestBudget;
import io.tailrace.broker.net.ServerTls;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.broker.nodes.NodeCallVerticle;
import io.tailrace.broker.nodes.NodeCalls;
import io.tailrace.broker.peer.DirectMembership;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.broker.replication.LinkReplicaTransport;
import io.tailrace.broker.replication.ReplicaFetcherVerticle;
import io.tailrace.broker.replication.ReplicaPorts;
import io.tailrace.broker.replication.ReplicaServerVerticle;
import io.tailrace.broker.replication.ReplicaTransport;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.schemas.NodeRegistry;
import io.tailrace.broker.time.Metronome;
import io.tailrace.broker.transaction.TransactionCoordinatorVerticle;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.cluster.group.GroupMachine;
import io.tailrace.cluster.group.consumer.ConsumerKind;
import io.tailrace.cluster.group.share.ShareKind;
import io.tailrace.cluster.group.streams.StreamsKind;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.transaction.TransactionRules;
import io.tailrace.gateway.admin.Traffic;
import io.tailrace.log.LogDirectories;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node. It creates the components, starts each after those it needs, and stops them in reverse order.
 *
 * <p><b>Start.</b> A node of a cluster first finds the others ({@link ClusterSeat}), then claims its directories. The metadata
 * log and the log shards open in parallel. When a controller is known, the node registers and gets its image, and the group
 * coordinators load their partitions. Only then do the listeners accept connections, so no client sees an empty cluster. The
 * gateway starts last, while Kafka clients are already served.
 *
 * <p><b>Stop.</b> The node first hands its leaderships to other nodes, if there are any. Then the gateway and the listeners stop
 * taking requests, and the coordinators and the cleaner stop. The shards answer their open requests, sync and close. The metadata
 * log closes last.
 *
 * <p>Safe from any thread.
 */
public final class Broker {

    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

    /** The name of the gateway's port among {@link #ports}. */
    public static final String HTTP = "HTTP";

    /**
     * The time limit of a stop; the next start recovers what was still open. It exceeds a slow disk's sync, and is below the advised grace
     * period of containers.
     */
    public static final long STOP_TIMEOUT_MS = 60_000;

    /**
     * A node joins the membership when it serves, since others find it without, and joining is a good part of what a start costs. One that waits for others joins after this time,
     * as it may be nodes of an earlier release that it has not met.
     */
    private static final long MEMBERSHIP_LATEST_MS = 5_000;

    /** How often the node checks for expired transactional ids. */
    private static final long TRANSACTION_EXPIRY_CHECK_MS = 3_600_000;

    private final Vertx vertx;
    private final BrokerConfig config;
    private final Optional<PeerVerticle> peers;
    private final Optional<DirectMembership> membership;
    private final NodeMetadata metadata;
    private final LiveConfig live;
    private final Gatekeeper gatekeeper;
    private final Optional<AuditLog> audit;
    private final Bus bus;
    private final NodeCalls calls;
    private final NodeApis nodes;
    private final NodeStorage storage;
    private final LogDirectories directories;
    private final Promise<Throwable> broken = Promise.promise();
    private final List<PartitionLogVerticle> logs = new ArrayList<>();
    private final List<String> shards = new ArrayList<>();
    private final List<String> coordinators = new ArrayList<>();
    private final List<String> cleaners = new ArrayList<>();
    private final NodeRegistry schemas;
    private final GatewayDeployment gateway;
    private final BackupDeployment backup;
    private volatile @Nullable KafkaListeners listeners;
    private final NodeMetrics metrics = new NodeMetrics();
    private volatile OptionalInt httpPort = OptionalInt.empty();

    private Broker(Vertx vertx, BrokerConfig config, ClusterSeat seat, NodeStorage storage) {
        this.vertx = vertx;
        this.config = config;
        this.peers = seat.peers();
        this.membership = seat.membership();
        this.storage = storage;
        this.directories = storage.directories();
        this.metadata =
                new NodeMetadata(vertx, config, seat, storage.claimed(), storage.restored(), broken::tryComplete);
        if (!directories.failures().isEmpty()) {
            metadata.logLost();
        }
        this.live = new LiveConfig(vertx, config, metadata.view());
        this.bus = new Bus(vertx, config.node().id(), config.node().shards());
        this.calls = new NodeCalls(vertx, metadata.view());
        this.audit = config.security().audits()
                ? Optional.of(new AuditLog(
                        vertx,
                        config.node().id(),
                        new ClusterLogs(vertx, config.node().id(), bus, metadata.view(), calls),
                        metadata.view(),
                        metadata.controller()))
                : Optional.empty();
        this.gatekeeper = new Gatekeeper(
                vertx,
                () -> live.get().security(),
                metadata.view(),
                metadata.controller(),
                audit,
                metadata::setting,
                metrics.listeners());
        this.nodes = new NodeApis(config.node().id(), bus, calls);
        this.schemas = RegistryDeployment.of(vertx, config, bus, metadata, calls);
        this.backup = new BackupDeployment(vertx, config, bus, metadata, nodes);
        this.gateway = new GatewayDeployment(vertx, config);
    }

    /**
     * Starts a node; when the future is done, it serves. If it fails, all that was started is stopped again. Completes on any thread: the
     * contexts of a node that failed are gone with it.
     */
    public static Future<Broker> start(BrokerConfig config) {
        Promise<Broker> started = Promise.promise();
        Losses losses = new Losses();
        Optional<NodeTls> tls;
        try {
            tls = config.cluster().isClustered() ? Optional.of(tls(config.cluster())) : Optional.empty();
        } catch (IllegalStateException unusable) {
            return Future.failedFuture(unusable);
        }
        Future<Vertx> made = tls.map(
                        it -> VertxSettings.createClustered(config.node().id(), config.cluster(), it, losses))
                .orElseGet(() -> Future.succeededFuture(VertxSettings.create()));
        made.onFailure(started::fail).onSuccess(vertx -> ClusterSeat.take(vertx, config, tls)
                .compose(seat -> vertx.<NodeStorage>executeBlocking(() -> NodeStorage.open(config, seat.clusterId()))
                        .map(storage -> new Broker(vertx, config, seat, storage)))
                .onSuccess(broker -> {
                    losses.tell(broker);
                    unlessBroken(broker.startParts(), broker.broken())
                            .onSuccess(serving -> started.complete(broker))
                            .onFailure(failure -> broker.giveUp(failure).onComplete(any -> started.fail(failure)));
                })
                .onFailure(failure -> vertx.close().onComplete(closed -> started.fail(failure))));
        return started.future();
    }

    /** A part that has failed for good need not be waited for: what starts after it may wait for it for a minute. */
    static Future<Void> unlessBroken(Future<?> starting, Future<Throwable> broken) {
        Promise<Void> first = Promise.promise();
        starting.onComplete(any -> first.tryComplete(), first::tryFail);
        broken.onSuccess(first::tryFail);
        return first.future();
    }

    private static NodeTls tls(ClusterConfig cluster) {
        return NodeTls.of(cluster.secret(), cluster.tls(), cluster.certificates());
    }

    /** Logs the reason only if stopping takes a while: the caller reports it afterwards. */
    private Future<Void> giveUp(Throwable failure) {
        Future<Void> stopped = stop();
        stopped.timeout(1, TimeUnit.SECONDS)
                .onFailure(slow -> LOG.info(
                        "node={} cannot start, and stops: {}", config.node().id(), failure.toString()));
        return stopped.timeout(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .onFailure(stuck ->
                        LOG.error("node={} does not stop", config.node().id(), stuck));
    }

    /** Vert.x is there before the part that wants to know of losses. */
    private static final class Losses implements IntConsumer {

        private volatile @Nullable Broker broker;

        void tell(Broker listener) {
            broker = listener;
        }

        @Override
        public void accept(int nodeId) {
            Broker listener = broker;
            if (listener != null) {
                listener.metadata.suspect(nodeId);
            }
        }
    }

    private Future<?> startParts() {
        membership.ifPresent(it -> vertx.setTimer(MEMBERSHIP_LATEST_MS, late -> it.begin()));
        // Both are waited for, also if one fails: what still starts cannot be stopped in peace.
        metadata.reportLoad(bus);
        return Future.join(metadata.start(), startShards())
                .compose(opened -> metadata.register(vertx))
                .compose(registered -> startCopying())
                .compose(copying -> startGroups())
                .compose(coordinating -> startShares())
                .compose(coordinating -> startTransactions())
                .compose(coordinating -> backup.start(metrics.registry(), this::coordinating))
                .compose(coordinating -> startCleaner())
                .compose(cleaning -> startScrub())
                .onSuccess(scrubbing -> schemas.start())
                .compose(scrubbing -> listen())
                .onSuccess(listening -> membership.ifPresent(DirectMembership::begin))
                .compose(this::startGateway)
                .onSuccess(port -> {
                    httpPort = port;
                    peers.ifPresent(it ->
                            live.onChange(changed -> it.renew(changed.cluster().certificates())));
                    new CertificateWatch(live).start(vertx);
                });
    }

    private Future<OptionalInt> startGateway(KafkaWebSockets kafka) {
        Traffic traffic = new Traffic(metrics.listeners()::totals, () -> metrics.logs()
                .overload()
                .map(it -> new Traffic.Overload(it.cause().label(), it.reason())));
        Metronome.setPeriodic(vertx, Traffic.INTERVAL_MS, traffic::tick);
        MetadataView view = metadata.view();
        int nodeId = config.node().id();
        GroupLags lags = new GroupLags(new GroupCoordinators(bus, view, nodeId), bus, view, nodeId);
        Scrape scrape = new Scrape(vertx, bus, view, lags, metrics);
        GatewayDeployment.Peers peers = new GatewayDeployment.Peers(
                new ClusterLogs(vertx, nodeId, bus, view, calls), new ClusterApis(nodeId, view, nodes), schemas);
        live.onChange(changed ->
                gatekeeper.tls(config.http().webSocketListener()).ifPresent(tls -> gateway.renew(tls.toOptions())));
        return answerOtherNodes()
                .compose(answering -> KafkaMBeans.deployIfEnabled(vertx, nodeId, bus, view, metadata::setting, metrics))
                .compose(answering -> gateway.start(
                        peers,
                        view,
                        new GatewayDeployment.Door(
                                gatekeeper.visitors(
                                        config.http(), config.cluster().secret()),
                                gatekeeper
                                        .tls(config.http().webSocketListener())
                                        .map(ServerTls::toOptions)),
                        kafka,
                        new GatewayDeployment.Telling(
                                traffic, scrape, storage.space(), metadata::conflict, metrics.gateway())));
    }

    /** A node without a gateway of its own answers those of others too. */
    private Future<?> answerOtherNodes() {
        return vertx.deployVerticle(
                        new NodeCallVerticle(config.node().id(), bus, calls, metadata.view()),
                        NodeCallVerticle.options())
                .onSuccess(this::coordinating);
    }

    private Future<?> startShards() {
        NodeProperties properties = metadata.properties();
        ShardRules rules = new ShardRules(
                config.node().id(),
                OpenFileShare.ofShard(config.node().shards()),
                LogMemoryShare.ofShard(config.node().shards()),
                config.storage().minFreeBytes(),
                config.storage().retentionCheckMs(),
                config.transactions().producerIdExpirationMs(),
                config.cluster().replicaLagMaxMs(),
                config.fetch().byRack());
        ShardPorts shardPorts = new ShardPorts(
                bus,
                metadata.view(),
                directories,
                properties::layers,
                metrics.logs(),
                broken::tryComplete,
                metadata::logLost,
                metadata.controller(),
                metadata.incarnationId(),
                metadata::inTouch,
                new MovePace(config.node().id()));
        List<Future<?>> deployed = new ArrayList<>();
        for (int shard = 0; shard < config.node().shards(); shard++) {
            PartitionLogVerticle log = new PartitionLogVerticle(shard, rules, shardPorts);
            logs.add(log);
            deployed.add(vertx.deployVerticle(log, PartitionLogVerticle.options(shard))
                    .onSuccess(this::deployed));
        }
        return Future.all(deployed);
    }

    private Future<?> startCleaner() {
        CleanerConfig cleaner = config.storage().cleaner();
        if (!cleaner.isEnabled()) {
            return Future.succeededFuture();
        }
        return vertx.deployVerticle(
                        new CleanerVerticle(
                                bus,
                                directories.disk(),
                                () -> live.get().storage().cleaner().rules(),
                                new SyncPriority(metrics.logs())),
                        CleanerVerticle.options())
                .onSuccess(this::cleaning);
    }

    private Future<?> startScrub() {
        ScrubConfig scrub = config.storage().scrub();
        if (!scrub.isEnabled()) {
            return Future.succeededFuture();
        }
        return vertx.deployVerticle(
                        new ScrubVerticle(bus, directories.disk(), scrub.rules(), new SyncPriority(metrics.logs())),
                        ScrubVerticle.options())
                .onSuccess(this::cleaning);
    }

    private synchronized void cleaning(String verticle) {
        cleaners.add(verticle);
    }

    /** To other nodes and from them. */
    private Future<?> startCopying() {
        ReplicaPorts replicaPorts = new ReplicaPorts(
                config.node().id(),
                metadata.incarnationId(),
                bus,
                metadata.view(),
                replicaTransport(),
                config.cluster().replicaLagMaxMs(),
                config.storage().scrub().rules().maxBytesPerSecond(),
                config.cluster().moveBytesPerSecond());
        return vertx.deployVerticle(new ReplicaServerVerticle(replicaPorts), ReplicaServerVerticle.options())
                .onSuccess(this::coordinating)
                .compose(serving -> vertx.deployVerticle(new ReplicaFetcherVerticle(replicaPorts)))
                .onSuccess(this::coordinating);
    }

    private ReplicaTransport replicaTransport() {
        return peers.isEmpty() || membership.isEmpty()
                ? ReplicaTransport.none()
                : new LinkReplicaTransport(
                        vertx, new LinkReplicaTransport.Nodes(peers.get(), membership.get()::addressOf));
    }

    private Future<?> startGroups() {
        GroupConfig groups = config.groups();
        MetadataView view = metadata.view();
        GroupCoordinatorVerticle.Ports groupPorts = new GroupCoordinatorVerticle.Ports(
                bus,
                view,
                metadata.properties()::layers,
                config.node().id(),
                journal -> new GroupMachine(
                        groups.rules(),
                        journal,
                        List.of(
                                (table, classic) -> new ConsumerKind(groups.consumer(), table, classic, view::image),
                                (table, classic) -> new StreamsKind(groups.streams(), table, view::image),
                                (table, classic) -> new ShareKind(groups.share().rules(), table, view::image))));
        List<Future<?>> deployed = new ArrayList<>();
        for (int shard = 0; shard < config.node().shards(); shard++) {
            deployed.add(vertx.deployVerticle(new GroupCoordinatorVerticle(shard, groupPorts))
                    .onSuccess(this::coordinating));
        }
        return Future.all(deployed);
    }

    private Future<?> startShares() {
        return new ShareDeployment(vertx, config.node().id(), bus, metadata, live, nodes, calls)
                .start(this::coordinating);
    }

    private Future<?> startTransactions() {
        TransactionRules rules =
                new TransactionRules(config.transactions().transactionalIdExpirationMs(), TRANSACTION_EXPIRY_CHECK_MS);
        MetadataView view = metadata.view();
        int nodeId = config.node().id();
        TransactionCoordinatorVerticle.Ports transactionPorts = new TransactionCoordinatorVerticle.Ports(
                bus,
                view,
                metadata.properties()::layers,
                nodeId,
                nodes,
                new GroupCoordinators(bus, view, nodeId),
                rules);
        return vertx.deployVerticle(new TransactionCoordinatorVerticle(
                        transactionPorts,
                        logs.stream().map(PartitionLogVerticle::context).toList(),
                        backup.markers()))
                .onSuccess(this::coordinating);
    }

    private synchronized void coordinating(String shard) {
        coordinators.add(shard);
    }

    private synchronized void deployed(String shard) {
        shards.add(shard);
    }

    /** With what the gateway needs to take Kafka connections too: the same APIs and the same budgets. */
    private Future<KafkaWebSockets> listen() {
        ApiRegistry apis =
                BrokerApis.of(vertx, config, bus, metadata, live, nodes, gatekeeper, audit, metrics, schemas, backup);
        ListenerPorts listenerPorts = ListenerPorts.plain(
                        new RequestBudget(config.network().queuedMaxBytes()), metrics.listeners())
                .with(gatekeeper.quotas());
        KafkaListeners opening = new KafkaListeners(vertx, live, gatekeeper, apis, listenerPorts, metadata::readdress);
        listeners = opening;
        KafkaWebSockets within = new KafkaWebSockets(
                ListenerSettings.of(config.http().webSocketListener(), config),
                apis,
                listenerPorts
                        .with(new LiveAdmission(
                                live, gatekeeper.admission(config.http().webSocketListener())))
                        .with(gatekeeper.authenticators(config.http().webSocketListener())));
        return vertx.deployVerticle(new ApiCallVerticle(bus, apis))
                .compose(answering -> opening.listen(config.listeners().bound()))
                .map(listening -> within);
    }

    /** The ports in use, by listener name; {@link #HTTP} is the gateway's. */
    public Map<String, Integer> ports() {
        KafkaListeners open = listeners;
        Map<String, Integer> ports = new LinkedHashMap<>(open == null ? Map.of() : open.ports());
        httpPort.ifPresent(port -> ports.put(HTTP, port));
        return Map.copyOf(ports);
    }

    /** How long {@link #stop} may take: longer while other nodes cannot do without this one. */
    public long stopTimeoutMs() {
        return STOP_TIMEOUT_MS + config.cluster().shutdownWaitMs();
    }

    /** Completes, with the reason, if the node can go on no longer: the process must stop. */
    public Future<Throwable> broken() {
        return broken.future();
    }

    /** Stops cleanly: what was taken is answered, what was written is synced. Never fails; what went wrong is logged. */
    public Future<Void> stop() {
        Promise<Void> stopped = Promise.promise();
        metadata.leave()
                .compose(left -> stopAll(List.of(gateway.stop())))
                .compose(closed -> stopAll(
                        Stream.ofNullable(listeners).map(KafkaListeners::close).toList()))
                .compose(closed -> stopAll(List.of(schemas.stop())))
                .compose(closed ->
                        stopAll(coordinators.stream().map(vertx::undeploy).toList()))
                .compose(
                        closed -> stopAll(cleaners.stream().map(vertx::undeploy).toList()))
                .compose(closed -> Future.join(
                                shards.stream().map(vertx::undeploy).toList())
                        .compose(whole -> metadata.stoppedCleanly(vertx))
                        .onFailure(failure -> LOG.warn("a log did not close cleanly", failure))
                        .otherwiseEmpty())
                .compose(closed -> stopAll(List.of(metadata.stop())))
                .onComplete(closed -> vertx.close().onComplete(gone -> {
                    storage.locks().close();
                    stopped.complete();
                }));
        return stopped.future();
    }

    private static Future<Void> stopAll(List<Future<Void>> parts) {
        return Future.join(parts)
                .onFailure(failure -> LOG.warn("a part of the node did not stop cleanly", failure))
                .transform(done -> Future.succeededFuture());
    }
}
