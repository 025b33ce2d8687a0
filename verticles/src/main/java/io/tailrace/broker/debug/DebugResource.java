// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.debug;

import io.tailrace.broker.api.config.CommandConfigsApi;
import io.tailrace.broker.config.ResolvedValues;
import io.tailrace.broker.logging.NodeLog;
import io.tailrace.broker.time.Workers;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.protocol.DebugPart;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves this node's {@link DebugPart}s. Each has its own request, so that a part that hangs costs no other. Thread-safe. */
public final class DebugResource implements CommandConfigsApi.Resource {

    /** Shorter than the commands' timeout, so that they can name the cause. */
    private static final long TIMEOUT_S = 20;

    /** Further requests are refused, because each holds a large text, and a thread dump pauses the node. */
    private static final int MAX_IN_FLIGHT = 4;

    /** A string of Kafka's protocol has at most 32,767 bytes, and a char at most three. */
    private static final int MAX_ROW_CHARS = 10_000;

    private final Vertx vertx;
    private final int nodeId;
    private final Supplier<ConfigLayers> settings;
    private final ResolvedValues resolved;
    private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);

    /** Not one of Vert.x's workers, which may be the threads that hang. */
    private final Executor thread = Workers.forSubtasks("tailrace-debug-", 1);

    private volatile Supplier<Future<String>> metrics = () -> Future.failedFuture("the node is still starting");

    public DebugResource(Vertx vertx, int nodeId, Supplier<ConfigLayers> settings, ResolvedValues resolved) {
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.settings = settings;
        this.resolved = resolved;
    }

    /** Sets the source of the metrics, which starts after the APIs. */
    public void setMetrics(Supplier<Future<String>> scrape) {
        metrics = scrape;
    }

    @Override
    public byte type() {
        return DebugPart.RESOURCE_TYPE;
    }

    /** The settings need the one right. Metrics and log name topics, groups and users, which the other also reveals. */
    @Override
    public Set<AclOperation> readOperations() {
        return Set.of(AclOperation.DESCRIBE_CONFIGS, AclOperation.DESCRIBE);
    }

    @Override
    public Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode) {
        String path = request.resources().getFirst().resourceName();
        Optional<DebugPart> part = Arrays.stream(DebugPart.values())
                .filter(it -> it.path(nodeId).equals(path))
                .findFirst();
        if (part.isEmpty()) {
            return Future.succeededFuture(refusal(
                    request, Errors.RESOURCE_NOT_FOUND, "node " + nodeId + " has responded, and has no such part"));
        }
        if (!inFlight.tryAcquire()) {
            return Future.succeededFuture(
                    refusal(request, Errors.THROTTLING_QUOTA_EXCEEDED, "the node is busy with other bundles"));
        }
        Promise<String> text = ((ContextInternal) vertx.getOrCreateContext()).promise();
        Future.succeededFuture().compose(now -> read(part.get())).onComplete(text);
        return text.future()
                .timeout(TIMEOUT_S, TimeUnit.SECONDS)
                .andThen(any -> inFlight.release())
                .map(it -> CommandConfigsApi.described(request, Outcome.ok(), rows(it)))
                .otherwise(failure -> refusal(
                        request,
                        Errors.UNKNOWN_SERVER_ERROR,
                        failure instanceof TimeoutException
                                ? "the node has not collected it in " + TIMEOUT_S + " s"
                                : String.valueOf(failure.getMessage())));
    }

    private Future<String> read(DebugPart part) {
        return switch (part) {
            case VERSION -> onThread(JvmReport::versions);
            case SETTINGS -> onThread(() -> secrets().settings());
            case LOG ->
                onThread(() -> NodeLog.recentLines().map(secrets()::hideIn))
                        .compose(lines -> lines.map(Future::succeededFuture)
                                .orElseGet(() ->
                                        Future.failedFuture("the node is part of another program, which has its log")));
            case THREADS -> onThread(JvmReport::threads);
            case METRICS -> metrics.get();
        };
    }

    private SecretFilter secrets() {
        return new SecretFilter(settings.get(), resolved);
    }

    private <T> Future<T> onThread(Supplier<T> work) {
        return Future.fromCompletionStage(CompletableFuture.supplyAsync(work, thread));
    }

    static List<Map.Entry<String, String>> rows(String text) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        int start = 0;
        while (start < text.length()) {
            int end = Math.min(text.length(), start + MAX_ROW_CHARS);
            if (end < text.length() && Character.isLowSurrogate(text.charAt(end))) {
                end--;
            }
            rows.add(Map.entry(Integer.toString(rows.size()), text.substring(start, end)));
            start = end;
        }
        return rows;
    }

    private static DescribeConfigsResponseData refusal(DescribeConfigsRequestData request, Errors error, String why) {
        return CommandConfigsApi.described(request, Outcome.refused(error, why), List.of());
    }

    @Override
    public Future<IncrementalAlterConfigsResponseData> command(
            IncrementalAlterConfigsRequestData request, boolean isFromNode) {
        return Future.succeededFuture(CommandConfigsApi.reported(
                request, Outcome.refused(Errors.INVALID_REQUEST, "the parts of a debug bundle cannot be changed")));
    }
}
