// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.peer.PeerAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The nodes of a Kafka cluster as {@code controller.quorum.voters} or {@code controller.quorum.bootstrap.servers} names them: each is a node of a Tailrace
 * cluster.
 *
 * <p>Such a file names one port of each node, where Tailrace needs three in a row. All nodes derive them in the same way from that one, so that several
 * nodes on one machine do not meet.
 *
 * @param nodes by node id, or by their place in a list without ids; with the ports that Tailrace uses
 * @param own which of them this one is; empty if it is none
 */
record KafkaVoters(Map<Integer, PeerAddress> nodes, Optional<PeerAddress> own) {

    static final Key<List<String>> VOTERS = Key.list(
            "controller.quorum.voters",
            "",
            "id@host:port of all nodes, separated by commas; the same list on every node",
            "Kafka's list of voters. It replaces cluster.listener and controller.quorum.bootstrap.servers, and is used only"
                    + " if neither is set.");

    private static final int FIRST_PORT = 20_000;
    private static final int PORTS = 3;

    /** Below the ports that systems hand out by themselves. */
    private static final int TRIPLES = 4_250;

    /** The nodes if there are several; a node alone needs none of this. */
    static Optional<KafkaVoters> from(Settings settings) {
        Map<Integer, PeerAddress> nodes = new LinkedHashMap<>();
        for (String text : settings.get(VOTERS)) {
            int at = text.indexOf('@');
            try {
                PeerAddress node = inTailrace(text.substring(at + 1));
                nodes.put(Integer.parseInt(text.substring(0, Math.max(0, at))), node);
            } catch (IllegalArgumentException bad) {
                settings.problem(VOTERS.name() + ": \"" + text + "\" must be id@host:port");
            }
        }
        Optional<PeerAddress> own = Optional.ofNullable(nodes.get(settings.get(NodeConfig.ID)));
        return nodes.size() > 1 ? Optional.of(new KafkaVoters(nodes, own)) : Optional.empty();
    }

    /** The nodes of a list without ids, if it has several, and this one advertises one of these addresses for controllers. */
    static Optional<KafkaVoters> fromBootstrap(Settings settings) {
        List<String> servers = settings.get(ClusterConfig.BOOTSTRAP);
        Optional<String> own = settings.get(ListenersConfig.ADVERTISED).stream()
                .map(listener -> listener.split("://", 2))
                .filter(parts -> parts.length == 2 && servers.contains(parts[1]))
                .filter(parts -> settings.get(ListenersConfig.OF_CONTROLLERS).contains(parts[0]))
                .map(parts -> parts[1])
                .findFirst();
        if (own.isEmpty() || servers.size() < 2) {
            return Optional.empty();
        }
        try {
            Map<Integer, PeerAddress> nodes = new LinkedHashMap<>();
            servers.forEach(server -> nodes.put(nodes.size() + 1, inTailrace(server)));
            return Optional.of(new KafkaVoters(nodes, own.map(KafkaVoters::inTailrace)));
        } catch (IllegalArgumentException bad) {
            return Optional.empty(); // the list is checked once more where it is not Kafka's
        }
    }

    private static PeerAddress inTailrace(String controller) {
        PeerAddress kafka = PeerAddress.parse(controller);
        return new PeerAddress(kafka.host(), FIRST_PORT + PORTS * (kafka.port() % TRIPLES));
    }

    /** The default secret, known to all nodes of the file. It demands as much as Kafka does of its controllers' peers. */
    String secret() {
        return new TreeMap<>(nodes)
                .entrySet().stream()
                        .map(node -> node.getKey() + "@" + node.getValue())
                        .collect(Collectors.joining(",", "controller.quorum.voters=", ""));
    }
}
