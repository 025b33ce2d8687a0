// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which nodes run with {@code cluster.tls=off}, so that a rolling restart can turn encryption on. It asks at their
 * membership ports: a node that encrypts answers {@link #QUESTION} with the same three bytes, and others with different ones.
 *
 * <p>Plain connections are accepted only while there is such a node. The question goes to the known nodes, not to the peer that
 * connects.
 *
 * <p>Any thread.
 */
public final class OlderNodes {

    /** The probe, and also the response of a node that supports TLS. */
    public static final byte[] QUESTION = "TLS".getBytes(StandardCharsets.US_ASCII);

    private static final Logger LOG = LoggerFactory.getLogger(OlderNodes.class);

    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final int ANSWER_TIMEOUT_MS = 2_000;
    private static final long CACHE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final NodeTls tls;
    private final List<InetSocketAddress> listed;
    private final Map<Integer, InetSocketAddress> members = new ConcurrentHashMap<>();
    private @Nullable CompletableFuture<Boolean> asked;
    private long askedNanos;

    /** @param listed the unresolved membership addresses of all configured nodes; a name may resolve to several */
    public OlderNodes(NodeTls tls, Collection<InetSocketAddress> listed) {
        this.tls = tls;
        this.listed = List.copyOf(listed);
    }

    /** Registers a member, which need not be among the configured nodes. */
    public void member(int nodeId, InetSocketAddress membershipPort) {
        members.put(nodeId, membershipPort);
    }

    /** Returns true if a node does not support TLS. Blocks for its response; without one, it assumes support. */
    public boolean isOlder(InetSocketAddress membershipPort) {
        if (tls.isRequired() || membershipPort.isUnresolved()) {
            return false;
        }
        try (Socket socket = new Socket()) {
            socket.connect(membershipPort, CONNECT_TIMEOUT_MS);
            socket.setSoTimeout(ANSWER_TIMEOUT_MS);
            socket.getOutputStream().write(QUESTION);
            int first = socket.getInputStream().read();
            return first >= 0 && first != QUESTION[0];
        } catch (IOException away) {
            LOG.debug("{} does not say whether it encrypts", membershipPort, away);
            return false;
        }
    }

    /**
     * Checks whether any known node lacks TLS. The result may be two seconds old. Does not block.
     *
     * @param onResult called on any thread
     */
    public void isOneThere(Consumer<Boolean> onResult) {
        CompletableFuture<Void> unused = ask().exceptionally(failure -> {
                    LOG.error("could not ask whether other nodes encrypt", failure);
                    return false;
                })
                .thenAccept(onResult);
    }

    private synchronized CompletableFuture<Boolean> ask() {
        if (tls.isRequired()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> last = asked;
        if (last != null && (!last.isDone() || System.nanoTime() - askedNanos < CACHE_NANOS)) {
            return last;
        }
        askedNanos = System.nanoTime();
        CompletableFuture<Boolean> answer = CompletableFuture.supplyAsync(
                this::askAll, task -> Thread.ofVirtual().start(task));
        asked = answer;
        return answer;
    }

    private boolean askAll() {
        List<CompletableFuture<Boolean>> answers = Stream.concat(listed.stream(), members.values().stream())
                .flatMap(OlderNodes::resolved)
                .distinct()
                .map(port -> CompletableFuture.supplyAsync(
                        () -> isOlder(port), task -> Thread.ofVirtual().start(task)))
                .toList();
        return answers.stream().map(CompletableFuture::join).reduce(false, Boolean::logicalOr);
    }

    private static Stream<InetSocketAddress> resolved(InetSocketAddress port) {
        try {
            return Arrays.stream(InetAddress.getAllByName(port.getHostString()))
                    .map(address -> new InetSocketAddress(address, port.getPort()));
        } catch (UnknownHostException away) {
            LOG.debug("{} has no address now", port.getHostString(), away);
            return Stream.empty();
        }
    }
}
