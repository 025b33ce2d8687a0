// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configured addresses of other nodes, resolved again at each use. A name may stand for a changing set of nodes, such as the
 * headless service of a StatefulSet. A name with one address stays a name.
 */
final class PeerNames {

    private static final Logger LOG = LoggerFactory.getLogger(PeerNames.class);

    /** Resolves a host name. Blocking. */
    @FunctionalInterface
    interface Lookup {
        InetAddress[] addresses(String host) throws UnknownHostException;
    }

    private final Vertx vertx;
    private final List<PeerAddress> listed;
    private final Lookup lookup;

    PeerNames(Vertx vertx, List<PeerAddress> listed, Lookup lookup) {
        this.vertx = vertx;
        this.listed = List.copyOf(listed);
        this.lookup = lookup;
    }

    List<PeerAddress> listed() {
        return listed;
    }

    /** Returns the current addresses of each listed one. Never fails: an unknown name stands for itself and is unreachable. */
    Future<Map<PeerAddress, List<PeerAddress>>> resolve() {
        return vertx.executeBlocking(() -> byListed(this::addresses), false).otherwise(failure -> byListed(List::of));
    }

    private Map<PeerAddress, List<PeerAddress>> byListed(Function<PeerAddress, List<PeerAddress>> addresses) {
        Map<PeerAddress, List<PeerAddress>> all = new LinkedHashMap<>();
        listed.forEach(it -> all.put(it, addresses.apply(it)));
        return all;
    }

    private List<PeerAddress> addresses(PeerAddress name) {
        try {
            InetAddress[] found = lookup.addresses(name.host());
            return found.length == 1
                    ? List.of(name)
                    : Stream.of(found)
                            .map(it -> new PeerAddress(it.getHostAddress(), name.port()))
                            .toList();
        } catch (UnknownHostException unknown) {
            LOG.debug("{} has no address", name.host(), unknown);
            return List.of(name);
        }
    }
}
