// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.wire;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** The brokers that a command talks to. */
public final class Cluster implements AutoCloseable {

    private final List<Address> bootstrap;
    private final Security security;

    /** By address, as text: a record's own hash code takes the JVM longer to make than the request. */
    private final Map<String, Link> links = new HashMap<>();

    private final Map<Integer, Address> nodes = new TreeMap<>();

    /** @param bootstrap some brokers, from which the others are discovered */
    public Cluster(List<Address> bootstrap, Security security) {
        this.bootstrap = bootstrap;
        this.security = security;
    }

    /** Asks the first of the configured brokers that answers. Brokers forward requests that only the controller can serve. */
    public <R extends ApiMessage> R any(ApiMessage request, R answer) {
        CommandException first = null;
        for (Address address : bootstrap) {
            try {
                return ask(address, request, answer);
            } catch (CommandException trouble) {
                first = first == null ? trouble : first;
            }
        }
        throw first == null ? new CommandException("no broker is named") : first;
    }

    /** Asks one node. */
    public <R extends ApiMessage> R node(int id, ApiMessage request, R answer) {
        if (nodes.isEmpty()) {
            topics(List.of());
        }
        Address address = nodes.get(id);
        if (address == null) {
            throw new CommandException("there is no node " + id + "; tailrace nodes lists them");
        }
        try {
            return ask(address, request, answer);
        } catch (CommandException trouble) {
            // Others may take over from a node that is gone.
            boolean isGone = trouble.getCause() instanceof ConnectException
                    || trouble.getCause() instanceof SocketTimeoutException;
            // The address is the broker's own word, so that --server does not help.
            String sentence = bootstrap.contains(address)
                    ? trouble.getMessage()
                    : "node %d says it is at %s, but %s (see advertised.listeners)"
                            .formatted(id, address, trouble.getMessage().replaceFirst(";.*", ""));
            throw new CommandException(sentence, trouble.getCause(), isGone || trouble.isPassing());
        }
    }

    /** Asks the coordinator of a group. */
    public <R extends ApiMessage> R coordinator(String group, ApiMessage request, R answer) {
        return node(coordinator(group), request, answer);
    }

    /** The node that keeps the offsets of a group. */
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
        // Brokers before Kafka 3.0 take one key.
        any(new FindCoordinatorRequestData().setKey(group), found);
        return new Coordinator()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }

    /** What there is of these topics, or of all for null. Creates none. */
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
        nodes.clear();
        answer.brokers().forEach(node -> nodes.put(node.nodeId(), new Address(node.host(), node.port())));
        return answer;
    }

    /** Ids of all nodes, in order. */
    public List<Integer> nodes() {
        if (nodes.isEmpty()) {
            topics(List.of());
        }
        return List.copyOf(nodes.keySet());
    }

    /** The SASL mechanism of the login, if the brokers required one. */
    public Optional<String> mechanism() {
        return links.values().stream()
                .flatMap(link -> Optional.ofNullable(link.mechanism()).stream())
                .findFirst();
    }

    private <R extends ApiMessage> R ask(Address address, ApiMessage request, R answer) {
        Link link = links.get(address.toString());
        boolean isNew = link == null || link.isClosed();
        if (link == null || isNew) {
            link = Link.open(address, security);
            links.put(address.toString(), link);
        }
        try {
            return link.ask(request, answer);
        } catch (ConnectionLost lost) {
            throw isNew && security.login().isEmpty()
                    ? new CommandException(
                            address + " closed the connection at the first question; if it asks for a login, add"
                                    + " --login NAME:PASSWORD",
                            lost)
                    : new CommandException(lost.getMessage() + "; its log may say why", lost, true);
        }
    }

    @Override
    public void close() {
        links.values().forEach(Link::close);
    }
}
