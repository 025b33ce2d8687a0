// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.gateway.access.Token;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Revokes tokens at any node. A node that starts after a revocation must never accept the token, and a running node must
 * learn of the revocation in the end.
 */
final class Revoker implements CheckingClient {

    private static final String ACTIVITY = "revocations";
    private static final String ISSUER = "backend";
    private static final long CHECK_INTERVAL_MS = 50;

    private record Revoked(Token token, long atMs) {}

    private final Workload workload;
    private final Client client;
    private final List<Revoked> revoked = new ArrayList<>();

    /** The processes that have had all earlier revocations when they began to accept tokens. */
    private final Set<SimNode> checked = new HashSet<>();

    Revoker(Workload workload, Client client) {
        this.workload = workload;
        this.client = client;
        workload.expect(ACTIVITY);
    }

    @Override
    public Future<?> run() {
        workload.scheduler().everyMs(CHECK_INTERVAL_MS, () -> client.hosts().forEach(this::checkStart));
        return client.repeat(workload::isRunning, () -> revoke("user-" + workload.newValue())
                .compose(done -> workload.scheduler().sleep(4 * client.pauseMs())));
    }

    private Future<?> revoke(String user) {
        return client.anyHost()
                .node()
                .call(node -> {
                    Token token = node.revocations()
                            .stamp(new Token(
                                    ISSUER, ISSUER, user, System.currentTimeMillis(), 0, List.of(), Token.NO_DATA, 0));
                    return node.revocations().revoke(ISSUER, user).map(token);
                })
                .onSuccess(token -> {
                    revoked.add(new Revoked(token, workload.nowMs()));
                    workload.onSuccess(ACTIVITY);
                });
    }

    private void checkStart(Host host) {
        SimNode node = host.node();
        if (host.isServing() && node.revocations().isLoaded() && checked.add(node)) {
            revoked.stream()
                    .filter(it ->
                            it.atMs < node.startedMs() && !node.revocations().isRevoked(it.token))
                    .limit(1)
                    .forEach(it -> workload.scheduler()
                            .violation("REVOKED_TOKEN: node " + host.id() + " accepts " + it.token.name()
                                    + ", who was revoked at " + it.atMs + " ms"));
        }
    }

    @Override
    public Future<?> verify() {
        return client.repeat(() -> !client.hosts().stream().allMatch(this::hasAll), Future::succeededFuture);
    }

    private boolean hasAll(Host host) {
        return host.isServing()
                && host.node().revocations().isLoaded()
                && revoked.stream().allMatch(it -> host.node().revocations().isRevoked(it.token));
    }
}
