// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.config.AdminHandlers;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.view.ViewService;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewPreview;
import io.tailrace.protocol.view.ViewProtocol;
import io.tailrace.protocol.view.ViewProtocol.DescribeLedViews;
import io.tailrace.protocol.view.ViewProtocol.DescribeViews;
import io.tailrace.protocol.view.ViewProtocol.PreviewView;
import io.tailrace.protocol.view.ViewProtocol.ViewList;
import io.tailrace.protocol.view.ViewStatus;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** Serves {@link ViewProtocol}. */
public record ViewHandlers(MetadataView metadata, NodeApis nodes, ViewService service) {

    private static final long LEADER_TIMEOUT_MS = 10_000;

    /** The rows of a source have any size. */
    private static final int MAX_PREVIEW_CHARS = 1_000;

    public void addTo(AdminHandlers handlers) {
        handlers.add(DescribeViews.class, this::describe);
        handlers.add(DescribeLedViews.class, (sender, it) -> collect(find(sender, it.names()), service::status));
        handlers.add(PreviewView.class, (sender, it) -> service.preview(
                        it.definition(), topic -> sender.onTopic(AclOperation.READ, topic))
                .map(ViewHandlers::withShortTexts));
    }

    private Future<ViewList> describe(Permissions sender, DescribeViews request) {
        List<TopicImage> views = find(sender, request.names());
        Map<Integer, Future<List<ViewDescription>>> responses = new HashMap<>();
        return collect(views, view -> {
            int leader = leader(view);
            if (leader < 0) {
                return Future.succeededFuture(unknown(view, "the view has no leader"));
            }
            return responses.computeIfAbsent(leader, node -> ask(node, views)).map(all -> all.stream()
                    .map(ViewDescription::status)
                    .filter(it -> it.name().equals(view.name()))
                    .findAny()
                    .orElseGet(
                            () -> unknown(view, "node " + leader + " leads the view, but has not reported its state")));
        });
    }

    private Future<List<ViewDescription>> ask(int node, List<TopicImage> views) {
        List<String> led = views.stream()
                .filter(it -> leader(it) == node)
                .map(TopicImage::name)
                .toList();
        return nodes.ask(node, new DescribeLedViews(led))
                .timeout(LEADER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .map(ViewList::views)
                .otherwise(List.of());
    }

    private static ViewPreview withShortTexts(ViewPreview preview) {
        Map<String, String> rows = new LinkedHashMap<>();
        preview.rows().forEach((key, value) -> rows.put(shortened(key), shortened(value)));
        return new ViewPreview(
                rows,
                preview.columns().stream().map(ViewHandlers::shortened).toList(),
                preview.format(),
                preview.records(),
                preview.errors().stream().map(ViewHandlers::shortened).toList(),
                preview.isStartGone(),
                preview.hasDefaultTenant(),
                preview.objections().stream().map(ViewHandlers::shortened).toList(),
                preview.warnings().stream().map(ViewHandlers::shortened).toList(),
                preview.types(),
                preview.schemaTypes());
    }

    private static String shortened(String text) {
        return text.length() <= MAX_PREVIEW_CHARS ? text : text.substring(0, MAX_PREVIEW_CHARS) + "...";
    }

    /** Returns those of the named topics that are views which the sender may see. Without names, returns all such views. */
    private List<TopicImage> find(Permissions sender, List<String> names) {
        ClusterImage image = metadata.image();
        Stream<TopicImage> topics = names.isEmpty()
                ? image.topics().values().stream()
                : names.stream().distinct().flatMap(it -> image.topic(it).stream());
        return topics.filter(it -> ViewDefinition.isView(it.configs()) && sender.seesConfigs(it.name()))
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
    }

    private static Future<ViewList> collect(List<TopicImage> views, Function<TopicImage, Future<ViewStatus>> status) {
        return Future.all(views.stream()
                        .map(view -> status.apply(view)
                                .map(it -> new ViewDescription(
                                        ViewDefinition.of(view.configs()).orElseThrow(), it)))
                        .toList())
                .map(all -> new ViewList(all.list()));
    }

    private static int leader(TopicImage view) {
        return view.partitions().getFirst().leader();
    }

    private static ViewStatus unknown(TopicImage view, String cause) {
        return ViewStatus.withoutNumbers(view.name(), ViewStatus.State.UNKNOWN, leader(view), cause);
    }
}
