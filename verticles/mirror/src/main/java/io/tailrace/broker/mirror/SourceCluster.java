// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.client.KafkaRequests;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The mirror's client for the source cluster. */
final class SourceCluster implements MirrorSide {
    private static final Logger LOG = LoggerFactory.getLogger(SourceCluster.class);
    private static final int METADATA_VERSION = 12;

    private final Vertx vertx;
    private final MirrorSettings settings;
    private final LoginSeal seal;
    private final Map<Integer, SocketAddress> brokers = new HashMap<>();
    private @Nullable Future<KafkaRequests> requests;
    private boolean isClosed;

    /** The broker that last returned metadata. */
    private SocketAddress contact;

    SourceCluster(Vertx vertx, MirrorSettings settings, LoginSeal seal) {
        this.seal = seal;
        this.vertx = vertx;
        this.settings = settings;
        this.contact = settings.servers().getFirst();
    }

    MirrorSettings settings() {
        return settings;
    }

    int brokerCount() {
        return brokers.size();
    }

    @Override
    public <R extends ApiMessage> Future<R> ask(int node, ApiMessage request, int version) {
        SocketAddress address = brokers.get(node);
        return address == null
                ? Future.failedFuture(MirrorException.retriable("Broker " + node + " of the source is down."))
                : ask(address, request, version);
    }

    @Override
    public <R extends ApiMessage> Future<R> askAny(ApiMessage request, int version) {
        return ask(contact, request, version);
    }

    private <R extends ApiMessage> Future<R> ask(SocketAddress address, ApiMessage request, int version) {
        if (isClosed) {
            return Future.failedFuture(new MirrorException("The mirror was stopped or changed."));
        }
        if (requests == null || requests.failed()) {
            requests = vertx.executeBlocking(() -> seal.open(settings).clientOptions(), false)
                    .map(options -> new KafkaRequests(vertx, options));
        }
        return requests.compose(it -> it.ask(address, request, version));
    }

    /** Returns the metadata of these topics, or of all for null, from the first broker that responds. */
    Future<SourceTopics> topics(@Nullable Collection<String> names) {
        MetadataRequestData request = new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(
                        names == null
                                ? null
                                : names.stream()
                                        .map(name -> new MetadataRequestTopic().setName(name))
                                        .toList());
        Set<SocketAddress> others = new LinkedHashSet<>(settings.servers());
        others.addAll(brokers.values());
        others.remove(contact);
        return topics(contact, request).recover(first -> {
            // The last known broker has failed. Probe all others in parallel, because each may time out.
            MetadataRequestData probe = request.duplicate().setTopics(List.of());
            List<Future<SourceTopics>> probes =
                    others.stream().map(other -> topics(other, probe)).toList();
            return probes.isEmpty()
                    ? Future.failedFuture(first)
                    : Future.any(probes).compose(found -> topics(contact, request), none -> Future.failedFuture(first));
        });
    }

    private Future<SourceTopics> topics(SocketAddress broker, MetadataRequestData request) {
        return this.<MetadataResponseData>ask(broker, request, METADATA_VERSION).map(response -> {
            String clusterId = Objects.requireNonNullElse(response.clusterId(), "");
            // Check the cluster id, because after a migration the source's addresses may lead to this cluster.
            if (!settings.clusterId().orElse(clusterId).equals(clusterId)) {
                throw new MirrorException(broker + " now belongs to a different cluster than the source.");
            }
            contact = broker;
            brokers.clear();
            response.brokers()
                    .forEach(it -> brokers.put(it.nodeId(), SocketAddress.inetSocketAddress(it.port(), it.host())));
            Map<String, MetadataResponseTopic> byName = new TreeMap<>();
            response.topics().forEach(topic -> byName.put(topic.name(), topic));
            return new SourceTopics(clusterId, List.copyOf(brokers.keySet()), byName);
        });
    }

    void close() {
        isClosed = true;
        if (requests != null) {
            requests.compose(KafkaRequests::close)
                    .onFailure(failure -> LOG.debug("the connections to the source did not close", failure));
        }
    }
}
