// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationMessages.Hello;
import io.tailrace.broker.peer.FormationMessages.Reply;
import io.tailrace.cluster.controller.ReleaseLevel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the running nodes that are too old to form a cluster with this one (decision 121). It asks their processes, because the
 * metadata of a stopped cluster names old nodes too.
 *
 * <p>A response to {@link PeerVerticle#RELEASE} has the node's {@link ReleaseLevel} in two bytes, and then a byte that is 1
 * if the node has passed {@link #checkCluster}. Thread-safe.
 */
final class PeerReleases {

    private static final Logger LOG = LoggerFactory.getLogger(PeerReleases.class);

    /** Includes the first TLS handshake of a new process. */
    private static final long TIMEOUT_MS = 5_000;

    private enum Finding {
        /** The node does not respond. */
        UNKNOWN,
        TOO_OLD,
        COMPATIBLE,
        /** The node runs this release or a later one, and has passed the check of its own start. */
        ESTABLISHED
    }

    private record Peer(NodeEndpoints process, Future<Finding> finding) {}

    private final PeerVerticle peers;
    private final NodeEndpoints self;
    private final Map<Integer, Peer> byNode = new ConcurrentHashMap<>();
    private volatile boolean isEstablished;

    PeerReleases(PeerVerticle peers, NodeEndpoints self) {
        this.peers = peers;
        this.self = self;
        peers.serve(
                PeerVerticle.RELEASE,
                request -> Future.succeededFuture(
                        Buffer.buffer().appendShort(ReleaseLevel.CURRENT).appendByte((byte) (isEstablished ? 1 : 0))));
    }

    /**
     * Fails if a node at these addresses, or one that their leader knows, is too old. It succeeds at once if this release already
     * runs in the cluster: the old node is then the one to be refused, and must not prevent restarts.
     */
    Future<Void> checkCluster(Stream<PeerAddress> addresses) {
        Promise<Void> result = Promise.promise();
        Set<PeerAddress> asked = ConcurrentHashMap.newKeySet();
        asked.add(self.address());
        search(addresses, asked, result).onComplete(none -> result.tryComplete(), result::tryFail);
        return result.future().andThen(checked -> isEstablished = checked.succeeded());
    }

    private Future<Void> search(Stream<PeerAddress> addresses, Set<PeerAddress> asked, Promise<Void> result) {
        return Future.join(addresses
                        .filter(asked::add)
                        .map(it -> visit(it, asked, result))
                        .toList())
                .mapEmpty();
    }

    private Future<Void> visit(PeerAddress address, Set<PeerAddress> asked, Promise<Void> result) {
        return ask(address).compose(finding -> {
            if (finding == Finding.ESTABLISHED) {
                result.tryComplete();
            }
            if (finding == Finding.UNKNOWN || result.future().isComplete()) {
                return Future.succeededFuture();
            }
            return peers.call(address, PeerVerticle.HELLO, Hello.PROBE.encode(), TIMEOUT_MS)
                    .map(Reply::decode)
                    .otherwise(Reply.ANONYMOUS)
                    .compose(reply -> finding == Finding.TOO_OLD
                                    && reply.sender().isPresent()
                            ? Future.failedFuture(refusal(reply.sender().get().nodeId()))
                            : search(referrals(reply), asked, result));
        });
    }

    private static Stream<PeerAddress> referrals(Reply reply) {
        return Stream.concat(reply.leaderAddress().stream(), reply.fromLeader().peers().orElse(List.of()).stream());
    }

    static IOException refusal(int nodeId) {
        return new IOException(ReleaseLevel.refusal(nodeId));
    }

    /** Asks a process that has sent or answered a greeting, unless it has responded before. */
    void met(NodeEndpoints process) {
        byNode.compute(
                process.nodeId(),
                (node, known) ->
                        known != null && known.process.equals(process) && known.finding.result() != Finding.UNKNOWN
                                ? known
                                : new Peer(
                                        process, ask(process.address()).onSuccess(finding -> report(node, finding))));
    }

    private void report(int nodeId, Finding finding) {
        if (finding == Finding.TOO_OLD && isEstablished) {
            LOG.error("node={} refuses another node. {}", self.nodeId(), ReleaseLevel.refusal(nodeId));
        }
    }

    /** Returns true if the node's latest process is known to be too old. */
    boolean isTooOld(int nodeId) {
        Peer peer = byNode.get(nodeId);
        return peer != null && peer.finding.result() == Finding.TOO_OLD;
    }

    /** Fails if the node's latest process is too old. Waits if that process is being asked. */
    Future<Void> checkNode(int nodeId) {
        Peer peer = byNode.get(nodeId);
        return peer == null
                ? Future.succeededFuture()
                : peer.finding.compose(
                        it -> it == Finding.TOO_OLD ? Future.failedFuture(refusal(nodeId)) : Future.succeededFuture());
    }

    /** The future never fails. A node serves this request before it opens its port, unless it is older than 0.7.0. */
    private Future<Finding> ask(PeerAddress address) {
        return peers.call(address, PeerVerticle.RELEASE, Buffer.buffer(), TIMEOUT_MS)
                .map(PeerReleases::finding)
                .otherwise(failure -> String.valueOf(failure.getMessage()).contains("does not serve requests")
                        ? Finding.TOO_OLD
                        : Finding.UNKNOWN);
    }

    private static Finding finding(Buffer reply) {
        short level = reply.getShort(0);
        if (ReleaseLevel.isTooOld(level)) {
            return Finding.TOO_OLD;
        }
        // The check of the previous release accepts nodes that are too old for this one.
        return level >= ReleaseLevel.CURRENT && reply.getByte(Short.BYTES) == 1
                ? Finding.ESTABLISHED
                : Finding.COMPATIBLE;
    }
}
