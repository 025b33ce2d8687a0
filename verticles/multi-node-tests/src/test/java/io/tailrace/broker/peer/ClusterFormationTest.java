// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.peer.ClusterFormation.Identity;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cluster ports of nodes without data, each on an address of its own on loopback. */
@EnabledOnOs(OS.LINUX) // where all of 127/8 is loopback
@Tag("cluster")
class ClusterFormationTest {

    private static final String NAME = "nodes";
    private static final NodeTls TLS = NodeTls.of("a secret of the test", NodeTls.Mode.PREFERRED);

    private final Vertx vertx = Vertx.vertx();
    private final int port = FreePorts.one();
    private final List<ClusterFormation> formations = new ArrayList<>();
    private final Set<NodeEndpoints> greeted = ConcurrentHashMap.newKeySet();

    /** So many nodes does the name stand for. */
    private final AtomicInteger known = new AtomicInteger();

    private final AtomicInteger lookups = new AtomicInteger();

    private static String host(int node) {
        return "127.0.1." + node;
    }

    private PeerAddress address(int node) {
        return new PeerAddress(host(node), port);
    }

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        if (host.equals(NAME) || host.equals(host(1))) {
            lookups.incrementAndGet(); // one for each round
        }
        if (!host.equals(NAME)) {
            return InetAddress.getAllByName(host);
        }
        InetAddress[] all = new InetAddress[known.get()];
        for (int node = 1; node <= all.length; node++) {
            all[node - 1] = InetAddress.getByName(host(node));
        }
        return all;
    }

    private ClusterFormation node(int id, List<PeerAddress> told, int nodes) throws Exception {
        PeerVerticle peers = new PeerVerticle(address(id), new PeerSecret("a secret of the test"), TLS);
        ClusterFormation formation = new ClusterFormation(
                vertx,
                peers,
                new NodeEndpoints(id, address(id), "bus " + id, true),
                new PeerNames(vertx, told, this::lookUp),
                nodes);
        formation.onGreeting(greeted::add);
        await(vertx.deployVerticle(peers));
        formations.add(formation);
        return formation;
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @AfterEach
    void close() throws Exception {
        formations.forEach(ClusterFormation::stop);
        await(vertx.close());
    }

    @Test
    void theLowestOfAListBeginsAndTheOthersJoin() throws Exception {
        List<PeerAddress> all = List.of(address(1), address(2), address(3));
        oneBeginsAndTwoJoin(all, 0);
    }

    @Test
    void nodesThatAreNotListedFindEachOtherThroughTheLeader() throws Exception {
        for (int id = 1; id <= 3; id++) {
            node(id, List.of(address(1)), 0)
                    .takePart(
                            "the cluster",
                            "directory " + id,
                            () -> view(1),
                            (node, directory, at, observes) -> Future.succeededFuture());
        }

        Eventually.await().untilAsserted(() -> {
            assertThat(formations.get(1).addressOf(3)).contains(address(3));
            assertThat(formations.get(2).addressOf(2)).contains(address(2));
        });
    }

    @Test
    void nodesFindEachOtherByOneName() throws Exception {
        known.set(3);
        oneBeginsAndTwoJoin(List.of(new PeerAddress(NAME, port)), 3);
    }

    @Test
    void aNodeThatAPartOfTheNameStandsForDoesNotBeginAlone() throws Exception {
        known.set(1);
        List<PeerAddress> told = List.of(new PeerAddress(NAME, port));
        Future<Identity> first = node(1, told, 3).identify(Optional.empty(), false);
        Eventually.await().until(() -> lookups.get() >= 3);
        assertThat(first.isComplete()).isFalse();
        Future<Identity> second = node(2, told, 3).identify(Optional.empty(), false); // it knows of the first
        Future<Identity> third = node(3, told, 3).identify(Optional.empty(), false);

        known.set(3);

        assertThat(await(first).begins()).isTrue();
        formations
                .get(0)
                .takePart(
                        "the cluster",
                        "directory",
                        () -> view(1),
                        (node, directory, at, observes) -> Future.succeededFuture());
        assertThat(await(second).clusterId()).contains("the cluster");
        assertThat(await(third).clusterId()).contains("the cluster");
    }

    @Test
    void aNodeWithoutStorageBeginsNoClusterNorHelpsTo() throws Exception {
        List<PeerAddress> told = List.of(address(1), address(2), address(3));
        ClusterFormation stateless = node(1, told, 0);
        stateless.onlyObserve();
        Future<Identity> joins = stateless.identify(Optional.empty(), false);
        Future<Identity> second = node(2, told, 0).identify(Optional.empty(), false);
        awaitRounds(8);
        assertThat(second.isComplete()).isFalse();

        Future<Identity> third = node(3, told, 0).identify(Optional.empty(), false);
        assertThat(await(second).begins()).isTrue();
        List<Boolean> admitted = new CopyOnWriteArrayList<>();
        formations.get(1).takePart("the cluster", "directory", () -> view(2), (node, directory, at, observes) -> {
            admitted.add(observes);
            return Future.succeededFuture();
        });
        assertThat(await(joins).clusterId()).contains("the cluster");
        assertThat(await(third).clusterId()).contains("the cluster");
        stateless.takePart(
                "the cluster",
                "directory 1",
                () -> view(-1),
                (node, directory, at, observes) -> Future.failedFuture(""));
        Eventually.await().until(() -> admitted.contains(true));
    }

    @Test
    void aRemovedNodeAsksAgainIfTheLeaderReachedItButDidNotAdmitIt() throws Exception {
        List<PeerAddress> told = List.of(address(1), address(2));
        AtomicInteger requests = new AtomicInteger();
        node(1, told, 0)
                .takePart(
                        "the cluster",
                        "directory",
                        () -> view(1),
                        (node, directory, at, observes) -> requests.incrementAndGet() == 1
                                ? Future.failedFuture("no progress")
                                : Future.succeededFuture());
        // The old log of node 2 still names it. It learns of the leader from the attempt that fails.
        List<QuorumView.Member> observers = List.of(new QuorumView.Member(2, "directory 2", 1, 0));
        node(2, told, 0)
                .takePart(
                        "the cluster",
                        "directory 2",
                        () -> new QuorumView(requests.get() == 0 ? -1 : 1, 1, 1, view(1).voters(), observers),
                        (node, directory, at, observes) -> Future.failedFuture("not the leader"));
        Eventually.await().until(() -> requests.get() >= 2);
    }

    @Test
    void onlyACurrentLeaderTellsANodeOfItsRemoval() throws Exception {
        List<PeerAddress> told = List.of(address(1), address(2));
        AtomicInteger requests = new AtomicInteger();
        AtomicInteger leaderTerm = new AtomicInteger(1);
        node(1, told, 0)
                .takePart(
                        "the cluster",
                        "directory",
                        () -> new QuorumView(1, leaderTerm.get(), 1, view(1).voters(), List.of()),
                        (node, directory, at, observes) -> Future.succeededFuture(requests.incrementAndGet())
                                .mapEmpty());
        AtomicInteger removals = new AtomicInteger();
        ClusterFormation second = node(2, told, 0);
        second.onRemoval(() -> true, removals::incrementAndGet);
        second.takePart(
                "the cluster",
                "directory 2",
                () -> new QuorumView(1, 2, 1, view(1).voters(), List.of()),
                (node, directory, at, observes) -> Future.failedFuture("not the leader"));
        Eventually.await().until(() -> requests.get() >= 3);
        assertThat(removals).as("the leader is of an earlier term").hasValue(0);

        leaderTerm.set(2);

        Eventually.await().until(() -> removals.get() == 1);
    }

    @Test
    void aNodeWhoseVoteWasTakenIsNotReadyAndAsksForItAgain() throws Exception {
        List<PeerAddress> told = List.of(address(1), address(2));
        AtomicReference<String> voter = new AtomicReference<>("own");
        AtomicBoolean admits = new AtomicBoolean(true);
        node(1, told, 0)
                .takePart(
                        "the cluster", "directory", () -> viewWith(1, voter.get()), (node, directory, at, observes) -> {
                            if (!admits.get()) {
                                return Future.failedFuture("not now");
                            }
                            voter.set(directory);
                            return Future.succeededFuture();
                        });
        ClusterFormation second = node(2, told, 0);
        second.onRemoval(() -> false, () -> {});
        second.takePart(
                "the cluster",
                "own",
                () -> viewWith(voter.get().equals("own") ? 1 : -1, "own"),
                (node, directory, at, observes) -> Future.failedFuture("not the leader"));

        admits.set(false);
        voter.set("of another process");
        Eventually.await().until(() -> second.conflict().isPresent());

        admits.set(true);
        Eventually.await().until(() -> second.conflict().isEmpty());
        assertThat(voter).hasValue("own");
    }

    private static QuorumView viewWith(int leader, String secondDirectory) {
        return new QuorumView(
                leader,
                1,
                1,
                List.of(new QuorumView.Member(1, "directory", 1, 0), new QuorumView.Member(2, secondDirectory, 1, 0)),
                List.of());
    }

    @Test
    void aNodeThatHasLostOnlyItsMetadataLogBeginsNoCluster() throws Exception {
        List<PeerAddress> told = List.of(address(1), address(2));
        ClusterFormation damaged = node(2, told, 0);
        damaged.onlyJoin();
        Future<Identity> empty = node(1, told, 0).identify(Optional.empty(), false);
        Future<Identity> withData = damaged.identify(Optional.of("the cluster"), false);
        awaitRounds(12);
        assertThat(List.of(empty, withData)).noneMatch(Future::isComplete);
    }

    @Test
    void aNodeJoinsThroughALeaderThatIsNotInItsList() throws Exception {
        List<PeerAddress> told = List.of(address(1));
        member(1, told, "the cluster", () -> 2);
        Set<Integer> admitted = ConcurrentHashMap.newKeySet();
        node(2, told, 0).takePart("the cluster", "directory", () -> view(2), (node, directory, at, observes) -> {
            admitted.add(node);
            return Future.succeededFuture();
        });

        member(3, told, "the cluster", () -> -1);

        Eventually.await().until(() -> admitted.contains(3));
    }

    @Test
    void newNodesWaitForTheLateNodesOfTheCluster() throws Exception {
        known.set(5);
        List<PeerAddress> told = List.of(new PeerAddress(NAME, port));
        List<Future<Identity>> empty = new ArrayList<>();
        for (int id : List.of(1, 2, 4, 5)) {
            empty.add(node(id, told, 3).identify(Optional.empty(), false));
        }
        awaitRounds(20);
        assertThat(empty).noneMatch(Future::isComplete);

        await(node(3, told, 3).identify(Optional.of("the cluster"), true));

        for (Future<Identity> identified : empty) {
            assertThat(await(identified)).isEqualTo(new Identity(Optional.of("the cluster"), false));
        }
    }

    @Test
    void aNodeWaitsForTheFoundersThatAnotherCounts() throws Exception {
        known.set(3);
        List<PeerAddress> told = List.of(new PeerAddress(NAME, port));
        Future<Identity> first = node(1, told, 2).identify(Optional.empty(), false);
        Future<Identity> second = node(2, told, 3).identify(Optional.empty(), false);
        awaitRounds(12);
        assertThat(List.of(first, second)).noneMatch(Future::isComplete);

        await(node(3, told, 3).identify(Optional.of("the cluster"), true));

        assertThat(await(first)).isEqualTo(new Identity(Optional.of("the cluster"), false));
    }

    @Test
    void aNodeThatMeetsAnotherClusterReportsItUntilThatIsGone() throws Exception {
        known.set(2);
        List<PeerAddress> told = List.of(new PeerAddress(NAME, port));
        ClusterFormation first = member(1, told, "ours", () -> 1);
        AtomicInteger leader = new AtomicInteger(-1);
        ClusterFormation second = member(2, told, "theirs", leader::get);
        Eventually.await().until(() -> second.conflict().isPresent());
        assertThat(second.conflict().orElseThrow()).contains("cluster theirs, but node 1 to cluster ours");
        assertThat(first.conflict())
                .as("a node without a controller serves nobody")
                .isEmpty();

        leader.set(2);

        Eventually.await().until(() -> first.conflict().isPresent());
        known.set(0);
        Eventually.await().until(() -> first.conflict().isEmpty());
    }

    /** The node of the previous release has passed its own check, which accepts level 7. */
    @ParameterizedTest
    @ValueSource(ints = {6, 7})
    void aNodeDoesNotStartBesideAReleaseThatIsTooOld(int level) throws Exception {
        earlierNode(1, 2, 8);
        ClusterFormation starting = node(3, List.of(address(1)), 0);
        await(starting.checkReleases());

        earlierNode(2, 2, level);

        assertThatThrownBy(() -> await(starting.checkReleases())).hasMessageContainingAll("Node 2", "to 0.8.0 first");
    }

    @Test
    void anOldNodeThatReturnsIsRefusedAndPreventsNoStart() throws Exception {
        List<PeerAddress> all = List.of(address(1), address(2), address(3));
        ClusterFormation leader = member(1, all, "the cluster", () -> 1);
        await(leader.checkReleases());
        PeerVerticle old = earlierNode(2, 1, 7);
        Eventually.await().until(() -> leader.isTooOld(2));

        var join = new FormationMessages.Join(2, "directory", address(2), "the cluster", false);
        assertThatThrownBy(() -> await(old.call(address(1), PeerVerticle.JOIN, join.encode(), TIMEOUT.toMillis())))
                .hasMessageContaining("to 0.8.0 first");
        await(node(3, all, 0).checkReleases());
        assertThat(leader.refusal().isComplete()).isFalse();

        await(vertx.undeploy(old.deploymentID()));
        member(2, all, "the cluster", () -> 1);
        Eventually.await().until(() -> !leader.isTooOld(2));
    }

    @Test
    void aNodeStopsIfOldNodesStartLaterAndElectOneOfTheirs() throws Exception {
        ClusterFormation first = member(1, List.of(address(2)), "the cluster", () -> -1);

        earlierNode(2, 2, 7);

        assertThat(await(first.refusal())).hasMessageContaining("to 0.8.0 first");
    }

    /** Opens a port that responds as a running node of an earlier release does. One before level 7 does not name its level. */
    private PeerVerticle earlierNode(int id, int leader, int level) throws Exception {
        PeerVerticle peers = new PeerVerticle(address(id), new PeerSecret("a secret of the test"), TLS);
        if (level >= 7) {
            peers.serve(
                    PeerVerticle.RELEASE,
                    request -> Future.succeededFuture(Buffer.buffer(new byte[] {0, (byte) level, 1})));
        }
        peers.serve(
                PeerVerticle.HELLO,
                request -> Future.succeededFuture(new NodeEndpoints(id, address(id), "earlier bus " + id, true)
                        .toJson()
                        .put("clusterId", "the cluster")
                        .put("leaderId", leader)
                        .put("leaderAddress", address(leader).toString())
                        .toBuffer()));
        await(vertx.deployVerticle(peers));
        return peers;
    }

    private ClusterFormation member(int id, List<PeerAddress> told, String clusterId, IntSupplier leader)
            throws Exception {
        ClusterFormation formation = node(id, told, 3);
        // No directory id of the views matches, so the node greets the others without a pause.
        formation.takePart(
                clusterId,
                "other",
                () -> view(leader.getAsInt()),
                (node, directory, at, observes) -> Future.succeededFuture());
        return formation;
    }

    private void awaitRounds(int rounds) {
        int end = lookups.get() + rounds;
        Eventually.await().until(() -> lookups.get() >= end);
    }

    private void oneBeginsAndTwoJoin(List<PeerAddress> told, int nodes) throws Exception {
        List<Future<Identity>> identified = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            identified.add(node(id, told, nodes).identify(Optional.empty(), false));
        }
        assertThat(await(identified.get(0)).begins()).isTrue();
        formations
                .get(0)
                .takePart(
                        "the cluster",
                        "directory",
                        () -> view(1),
                        (node, directory, at, observes) -> Future.succeededFuture());
        assertThat(await(identified.get(1))).isEqualTo(new Identity(Optional.of("the cluster"), false));
        assertThat(await(identified.get(2))).isEqualTo(new Identity(Optional.of("the cluster"), false));
        assertThat(formations.get(0).addressOf(2)).contains(address(2));
        assertThat(greeted)
                .contains(
                        new NodeEndpoints(1, address(1), "bus 1", true),
                        new NodeEndpoints(3, address(3), "bus 3", true));
    }

    private static QuorumView view(int leader) {
        return new QuorumView(leader, 1, 1, List.of(new QuorumView.Member(leader, "directory", 1, 0)), List.of());
    }
}
