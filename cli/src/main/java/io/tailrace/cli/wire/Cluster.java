// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Sends a command's requests to the brokers of a cluster, and keeps one connection to each. */
public final class Cluster implements AutoCloseable {

    private final List<Address> bootstrap;
    private final Security security;

    /**
     * The open connections. The key is the address as a string, because the first call of a record's hashCode() takes
     * longer than a whole request.
     */
    private final Map<String, Link> links = new HashMap<>();

    private final Map<Integer, Address> nodes = new TreeMap<>();

    /** The ids of all nodes that a response has ever listed. */
    private final Set<Integer> everListed = new TreeSet<>();

    /** True once a node was fenced. A bootstrap address may lead to that node, so the listed nodes then come first. */
    private boolean hasLostNode;

    /** @param bootstrap some brokers, from which the others are discovered */
    public Cluster(List<Address> bootstrap, Security security) {
        this.bootstrap = bootstrap;
        this.security = security;
    }

    /**
     * Sends a request to the first bootstrap broker that responds, or else to another known node. Brokers forward
     * requests that only the controller can serve.
     */
    public <R extends ApiMessage> R any(ApiMessage request, R answer) {
        List<Address> untried = addresses();
        CommandException first = null;
        while (!untried.isEmpty()) {
            Address address;
            try {
                address = firstToRespond(untried);
            } catch (CommandException allFailed) {
                throw first == null ? allFailed : first;
            }
            try {
                return ask(address, request, answer);
            } catch (CommandException error) {
                first = first == null ? error : first;
                untried.removeIf(it -> isSame(it, address) || !error.isRetriable() && !contains(bootstrap, it));
                if (error.isNodeFenced()) {
                    untried.sort(Comparator.comparing(it -> !contains(nodes.values(), it)));
                }
            }
        }
        throw first == null ? new CommandException("no broker is named") : first;
    }

    /** Returns the bootstrap addresses and those of the nodes, in the order in which they are tried. */
    private List<Address> addresses() {
        List<Address> all = new ArrayList<>(hasLostNode ? nodes.values() : bootstrap);
        for (Address address : hasLostNode ? bootstrap : nodes.values()) {
            if (!contains(all, address)) {
                all.add(address);
            }
        }
        return all;
    }

    private static boolean contains(Collection<Address> addresses, Address wanted) {
        for (Address address : addresses) {
            if (isSame(address, wanted)) {
                return true;
            }
        }
        return false;
    }

    /** Avoids a record's equals(), whose first call is as slow as that of hashCode(). */
    private static boolean isSame(Address one, Address other) {
        return one.port() == other.port() && one.host().equals(other.host());
    }

    /** Returns one of the brokers to which a connection is open. If there is none, it connects to the first that responds. */
    public Address firstToRespond(List<Address> brokers) {
        for (Address address : brokers) {
            Link link = links.get(address.toString());
            if (link != null && !link.isClosed()) {
                return address;
            }
        }
        Link link = FirstResponse.of(brokers, address -> Link.open(address, security), Link::close);
        links.put(link.address().toString(), link);
        return link.address();
    }

    /** Sends a request to one node. */
    public <R extends ApiMessage> R node(int id, ApiMessage request, R answer) {
        if (nodes.isEmpty()) {
            topics(List.of());
        }
        Address address = nodes.get(id);
        if (address == null) {
            throw new CommandException("there is no node " + id).withAdvice("tailrace nodes lists them");
        }
        try {
            return ask(address, request, answer);
        } catch (CommandException error) {
            if (error.isNodeFenced()) {
                throw error;
            }
            // An unreachable node is a retriable failure, because another node may take over its partitions or groups.
            boolean isGone =
                    error.getCause() instanceof ConnectException || error.getCause() instanceof SocketTimeoutException;
            // If the unreachable address came from the cluster's metadata, point the user to advertised.listeners
            // instead of --server.
            boolean isBootstrap = bootstrap.contains(address);
            String reason = isBootstrap
                    ? error.reason()
                    : "node %d says it is at %s, but %s (see advertised.listeners)"
                            .formatted(id, address, error.reason());
            throw new CommandException(reason, error.getCause(), isGone || error.isRetriable())
                    .withAdvice(isBootstrap ? error.advice() : "");
        }
    }

    /** Sends a request to a group's coordinator. */
    public <R extends ApiMessage> R coordinator(String group, ApiMessage request, R answer) {
        return node(coordinator(group), request, answer);
    }

    /** Returns the id of a group's coordinator. */
    public int coordinator(String group) {
        return Retry.with(() -> {
            Coordinator found = findCoordinator(group);
            CommandException.check("group " + group, found.errorCode(), found.errorMessage());
            nodes.putIfAbsent(found.nodeId(), new Address(found.host(), found.port()));
            return found.nodeId();
        });
    }

    private Coordinator findCoordinator(String group) {
        FindCoordinatorResponseData found = new FindCoordinatorResponseData();
        try {
            return any(new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group)), found)
                    .coordinators()
                    .getFirst();
        } catch (CommandException failure) {
            if (!(failure.getCause() instanceof UnsupportedVersionException)) {
                throw failure;
            }
        }
        // Fall back to the single-key form of the request, which brokers before Kafka 3.0 require.
        any(new FindCoordinatorRequestData().setKey(group), found);
        return new Coordinator()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }

    /**
     * Returns the metadata of the named topics, or of all topics if {@code names} is null. It does not auto-create
     * topics.
     */
    public MetadataResponseData topics(@Nullable Collection<String> names) {
        return topics(names, false);
    }

    public MetadataResponseData topics(@Nullable Collection<String> names, boolean create) {
        List<MetadataRequestTopic> asked = names == null ? null : new ArrayList<>();
        if (names != null && asked != null) {
            names.forEach(name -> asked.add(new MetadataRequestTopic().setName(name)));
        }
        MetadataResponseData answer = any(
                new MetadataRequestData().setTopics(asked).setAllowAutoTopicCreation(create),
                new MetadataResponseData());
        list(NodeWatch.nodesOf(answer));
        return answer;
    }

    private void list(Map<Integer, Address> listed) {
        nodes.clear();
        nodes.putAll(listed);
        everListed.addAll(listed.keySet());
    }

    /** Returns the ids of all nodes, ascending. */
    public List<Integer> nodes() {
        if (nodes.isEmpty()) {
            topics(List.of());
        }
        return List.copyOf(nodes.keySet());
    }

    /** Returns the SASL mechanism with which this client has logged in, or empty if it has not. */
    public Optional<String> mechanism() {
        return links.values().stream()
                .flatMap(link -> Optional.ofNullable(link.mechanism()).stream())
                .findFirst();
    }

    private <R extends ApiMessage> R ask(Address address, ApiMessage request, R answer) {
        try {
            return ask(watch(address, request), request, answer);
        } catch (NodeFenced fenced) {
            hasLostNode = true;
            list(fenced.listed());
            links.values().stream()
                    .filter(link -> !contains(nodes.values(), link.address()) || isSame(link.address(), address))
                    .forEach(Link::abort);
            throw new CommandException(String.valueOf(fenced.getMessage()), fenced, true)
                    .withAdvice("tailrace nodes shows its state");
        }
    }

    private NodeWatch watch(Address address, ApiMessage request) {
        List<Address> others = new ArrayList<>(nodes.values());
        others.addAll(
                bootstrap.stream().filter(it -> !contains(nodes.values(), it)).toList());
        others.removeIf(it -> isSame(it, address));
        for (Map.Entry<Integer, Address> node : nodes.entrySet()) {
            if (isSame(node.getValue(), address)) {
                int id = node.getKey();
                return new NodeWatch(address, others, security, listed -> !listed.containsKey(id));
            }
        }
        // An address that no node advertises, such as that of a load balancer, can lead to any node. So a missing node
        // is only a suspicion, and only requests that are safe to repeat act on it.
        boolean isRepeatable = request instanceof MetadataRequestData
                || request instanceof FindCoordinatorRequestData
                || request instanceof InitProducerIdRequestData;
        Set<Integer> known = Set.copyOf(everListed);
        return new NodeWatch(
                address,
                isRepeatable && known.size() > 1 ? others : List.of(),
                security,
                listed ->
                        !contains(listed.values(), address) && !listed.keySet().containsAll(known));
    }

    private <R extends ApiMessage> R ask(NodeWatch watch, ApiMessage request, R answer) {
        Address address = watch.awaited();
        Link known = links.get(address.toString());
        Link link = known == null || known.isClosed()
                ? watch.await(() -> Link.open(address, security), Link::close)
                : known;
        links.put(address.toString(), link);
        boolean isNew = !link.isUsed();
        try {
            return watch.await(() -> link.ask(request, answer), late -> {});
        } catch (ConnectionLost lost) {
            throw isNew && security.login().isEmpty()
                    ? new CommandException(address + " closed the connection at the first request", lost)
                            .withAdvice("if it requires a login, add --login NAME:PASSWORD")
                    : new CommandException(String.valueOf(lost.getMessage()), lost, true)
                            .withAdvice("its log may say why");
        }
    }

    @Override
    public void close() {
        links.values().forEach(Link::close);
    }
}
