// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The addresses of the nodes in one cluster under test. Each node has a block of five consecutive ports: one for
 * plaintext clients, one for TLS clients, and three for traffic between nodes.
 *
 * @param firstPorts the first port of each node's block; a node's id is its index in this list plus one
 * @param peerHost the host at which nodes reach each other: {@link #HOST}, or {@link #RELAY_HOST} if a network delay is
 *     simulated
 * @param tls true if the nodes also listen for TLS clients
 */
public record Layout(List<Integer> firstPorts, String peerHost, boolean tls) {

    public static final String HOST = "127.0.0.1";

    /**
     * The address of the proxies that add network delay between nodes. Each proxy listens on the same port number as
     * its node, because Tailrace can advertise a different host to its peers, but not a different port.
     */
    static final String RELAY_HOST = "127.0.0.2";

    static final int PEER_PORTS = 3;
    private static final int BLOCK = 2 + PEER_PORTS;

    /**
     * The lowest port to assign to a node. The range lies below the ephemeral ports, because an outgoing connection
     * could take one of those before the node starts. It lies above the ports that tests reserve.
     */
    private static final int MIN_PORT = 30_000;

    private static final int MAX_PORT = 32_765;

    /**
     * Picks a block of free ports for each node of a cluster.
     *
     * @param taken the first ports of the blocks that are reserved for other clusters, which may not have started yet;
     *     the new blocks are added to it
     */
    public static Layout find(int nodes, String peerHost, boolean tls, Set<Integer> taken) throws IOException {
        List<Integer> firstPorts = new ArrayList<>();
        for (int attempt = 0; firstPorts.size() < nodes; attempt++) {
            if (attempt == 1000) {
                throw new IOException("found no free ports between " + MIN_PORT + " and " + MAX_PORT);
            }
            int first = BLOCK * ThreadLocalRandom.current().nextInt(MIN_PORT / BLOCK, MAX_PORT / BLOCK);
            if (taken.add(first) && IntStream.range(first, first + BLOCK).allMatch(Layout::isFree)) {
                firstPorts.add(first);
            }
        }
        return new Layout(firstPorts, peerHost, tls);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    public List<Integer> ids() {
        return IntStream.rangeClosed(1, firstPorts.size()).boxed().toList();
    }

    public boolean isCluster() {
        return firstPorts.size() > 1;
    }

    String plainAddress(int id) {
        return "localhost:" + firstPorts.get(id - 1);
    }

    private String tlsAddress(int id) {
        return "localhost:" + (firstPorts.get(id - 1) + 1);
    }

    /** Returns the first of the three ports on which the node listens for other nodes. */
    int peerPort(int id) {
        return firstPorts.get(id - 1) + 2;
    }

    /** Returns a node's listeners for clients, as in the setting {@code listeners}. */
    String listeners(int id) {
        return "PLAINTEXT://" + plainAddress(id) + (tls ? ",SSL://" + tlsAddress(id) : "");
    }

    public String bootstrap() {
        return join(id -> tls ? tlsAddress(id) : plainAddress(id));
    }

    /** Applies the function to each node's id, and joins the results with commas. */
    String join(Function<Integer, String> entry) {
        return ids().stream().map(entry).collect(Collectors.joining(","));
    }
}
