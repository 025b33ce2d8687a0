// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.mirror.MirrorProtocol;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;

/** The rows of {@link MirrorProtocol#STATUS}. Lag is measured when it is asked for, from the source's end to what consumers can read here. */
record MirrorStatus(OwnCluster own) {
    /** The resource by which the controller's node asks another one for the problems of its partitions. */
    static final String PROBLEMS = "problems";

    private static final long PATIENCE_MS = 5_000;
    private static final long UNKNOWN = -1;

    /** @param mirror empty if it is stopped */
    Future<List<Map.Entry<String, String>>> rows(Optional<MirrorRounds> mirror) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        Map<String, String> problems = new HashMap<>();
        mirror.ifPresent(it -> {
            rows.add(Map.entry(MirrorProtocol.SOURCE, it.source().settings().source()));
            it.notes().forEach(note -> rows.add(Map.entry(MirrorProtocol.NOTE, note)));
        });
        Future<Map<String, Long>> lags = mirror.map(it -> lags(it.source())
                        .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                        .otherwise(Map.of()))
                .orElseGet(() -> Future.succeededFuture(Map.of()));
        Future<?> asked = mirror.isPresent() ? askNodes(problems) : Future.succeededFuture();
        return Future.all(lags, asked).map(known -> {
            for (TopicImage topic : own.copies()) {
                String state = !MirrorState.follows(topic) ? "switched" : mirror.isPresent() ? "following" : "stopped";
                String row = String.join(
                        MirrorProtocol.SEPARATOR,
                        state,
                        Integer.toString(topic.partitions().size()),
                        Long.toString(lags.result().getOrDefault(topic.name(), UNKNOWN)),
                        problems.getOrDefault(topic.name(), ""));
                rows.add(Map.entry(MirrorProtocol.TOPIC + topic.name(), row));
            }
            return rows;
        });
    }

    /** Only of topics of which both sides have returned all ends. */
    private Future<Map<String, Long>> lags(SourceCluster source) {
        List<TopicImage> following = own.following();
        return source.topics(following.stream().map(TopicImage::name).toList())
                .compose(topics -> source.offsets(
                        topics.leaders(
                                following.stream().filter(topics::hasOriginal).toList()),
                        MirrorSide.Bound.END))
                .compose(theirs -> own.offsets(own.leaders(following), MirrorSide.Bound.END)
                        .map(ours -> {
                            Map<String, Long> lags = new HashMap<>();
                            theirs.known()
                                    .forEach((partition, end) -> lags.merge(
                                            partition.topic(),
                                            Math.max(0, end - ours.known().getOrDefault(partition, 0L)),
                                            Long::sum));
                            Stream.of(theirs, ours)
                                    .flatMap(it -> it.missing().keySet().stream())
                                    .forEach(it -> lags.remove(it.topic()));
                            return lags;
                        }));
    }

    /** A node that does not respond shows as an unknown lag of its topics. */
    Future<?> askNodes(Map<String, String> problems) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(MirrorProtocol.RESOURCE_TYPE)
                        .setResourceName(PROBLEMS)));
        List<BrokerImage> nodes = own.image().brokers().values().stream()
                .filter(it -> !it.fenced())
                .toList();
        return MirrorSteps.each(
                nodes, node -> own.<DescribeConfigsResponseData>ask(node.id(), request, NodeMirror.DESCRIBE_VERSION)
                        .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                        .onSuccess(response -> response.results()
                                .getFirst()
                                .configs()
                                .forEach(it -> problems.putIfAbsent(it.name(), it.value())))
                        .otherwiseEmpty());
    }
}
