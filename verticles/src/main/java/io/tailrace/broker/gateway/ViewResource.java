// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.config.CommandConfigsApi;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.view.ViewService;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewProtocol;
import io.tailrace.protocol.view.ViewStatus;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves {@link ViewProtocol}. A view's state needs DESCRIBE_CONFIGS on the view, and a preview needs READ on its source. */
public record ViewResource(MetadataView metadata, NodeApis nodes, ViewService service)
        implements CommandConfigsApi.Resource {

    private static final long LEADER_TIMEOUT_MS = 10_000;

    @Override
    public byte type() {
        return ViewProtocol.RESOURCE_TYPE;
    }

    @Override
    public Future<DescribeConfigsResponseData> describeFor(Permissions sender, DescribeConfigsRequestData request) {
        return switch (request.resources().getFirst().resourceName()) {
            case ViewProtocol.STATUS -> status(sender, request);
            case ViewProtocol.PREVIEW -> preview(sender, request);
            case ViewProtocol.LOCAL_STATUS -> CommandConfigsApi.Resource.super.describeFor(sender, request);
            default -> refuse(request, Errors.INVALID_REQUEST, "this node does not know that question about views");
        };
    }

    /** Answers {@link ViewProtocol#LOCAL_STATUS}. */
    @Override
    public Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode) {
        return isFromNode
                ? respond(request, find(arguments(request)), service::status)
                : refuse(request, Errors.CLUSTER_AUTHORIZATION_FAILED, "only nodes may ask that");
    }

    @Override
    public Future<IncrementalAlterConfigsResponseData> command(
            IncrementalAlterConfigsRequestData request, boolean isFromNode) {
        return Future.succeededFuture(CommandConfigsApi.reported(
                request, Outcome.refused(Errors.INVALID_REQUEST, "a view changes by the configs of its topic")));
    }

    private Future<DescribeConfigsResponseData> status(Permissions sender, DescribeConfigsRequestData request) {
        List<String> names = arguments(request);
        for (String name : names) {
            if (!sender.onTopic(AclOperation.DESCRIBE_CONFIGS, name)) {
                return refuse(
                        request,
                        Errors.TOPIC_AUTHORIZATION_FAILED,
                        "A view's state needs describe-configs on its topic.");
            }
        }
        List<TopicImage> views =
                find(names).stream().filter(it -> sender.seesConfigs(it.name())).toList();
        Map<Integer, Future<List<ViewDescription>>> responses = new HashMap<>();
        return respond(request, views, view -> {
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
        return nodes.ask(node, ViewProtocol.VERSION, ViewProtocol.request(ViewProtocol.LOCAL_STATUS, led))
                .timeout(LEADER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .otherwise(new DescribeConfigsResponseData())
                .map(response -> ((DescribeConfigsResponseData) response)
                        .results().stream()
                                .flatMap(it -> ViewProtocol.readViews(it).stream())
                                .toList());
    }

    private Future<DescribeConfigsResponseData> preview(Permissions sender, DescribeConfigsRequestData request) {
        ViewDefinition definition;
        try {
            definition = ViewProtocol.readDefinition(arguments(request));
        } catch (IllegalArgumentException invalid) {
            return refuse(request, Errors.INVALID_REQUEST, String.valueOf(invalid.getMessage()));
        }
        if (!sender.onTopic(AclOperation.READ, definition.source())) {
            return refuse(request, Errors.TOPIC_AUTHORIZATION_FAILED, "A view needs read on its source.");
        }
        return service.preview(definition)
                .map(it -> CommandConfigsApi.described(request, Outcome.ok(), ViewProtocol.write(it)))
                .recover(
                        failure -> refuse(request, Errors.forException(failure), String.valueOf(failure.getMessage())));
    }

    /** Returns those of the named topics that are views. Without names, returns all views. */
    private List<TopicImage> find(List<String> names) {
        ClusterImage image = metadata.image();
        Stream<TopicImage> topics = names.isEmpty()
                ? image.topics().values().stream()
                : names.stream().distinct().flatMap(it -> image.topic(it).stream());
        return topics.filter(it -> ViewDefinition.isView(it.configs()))
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
    }

    private static Future<DescribeConfigsResponseData> respond(
            DescribeConfigsRequestData request,
            List<TopicImage> views,
            Function<TopicImage, Future<ViewStatus>> status) {
        var rows = views.stream()
                .map(view -> status.apply(view).map(it -> ViewProtocol.write(it, view.configs())))
                .toList();
        return Future.all(rows)
                .map(all -> CommandConfigsApi.described(
                        request,
                        Outcome.ok(),
                        rows.stream().flatMap(it -> it.result().stream()).toList()));
    }

    private static Future<DescribeConfigsResponseData> refuse(
            DescribeConfigsRequestData request, Errors error, String message) {
        return Future.succeededFuture(CommandConfigsApi.described(request, Outcome.refused(error, message), List.of()));
    }

    private static List<String> arguments(DescribeConfigsRequestData request) {
        return Objects.requireNonNullElse(request.resources().getFirst().configurationKeys(), List.of());
    }

    private static int leader(TopicImage view) {
        return view.partitions().getFirst().leader();
    }

    private static ViewStatus unknown(TopicImage view, String cause) {
        return ViewStatus.withoutNumbers(view.name(), ViewStatus.State.UNKNOWN, leader(view), cause);
    }
}
