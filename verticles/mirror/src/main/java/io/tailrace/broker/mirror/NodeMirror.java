// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.api.config.CommandConfigsApi;
import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.bus.StoppedException;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.protocol.mirror.MirrorProtocol;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mirror on one node: starts and stops its parts as the metadata changes, and passes requests to the controller's node. Without a
 * mirror it has no timer
 * or connection.
 *
 * <p>Thread-safe.
 */
public final class NodeMirror implements CommandConfigsApi.Resource {
    static final int DESCRIBE_VERSION = 4;

    private static final Logger LOG = LoggerFactory.getLogger(NodeMirror.class);
    private static final int COMMAND_VERSION = 1;
    private static final long ROUND_MS = 5_000;

    /** The components of a running mirror. They are replaced when its settings change. */
    private record Running(SourceCluster source, RecordCopier copier, MirrorRounds rounds, long timer) {}

    private final VertxInternal vertx;
    private final ContextInternal context;
    private final Bus bus;
    private final OwnCluster own;
    private final MeterRegistry registry;
    private final MirrorCommands commands;
    private final AtomicBoolean isReconcileScheduled = new AtomicBoolean();
    private volatile @Nullable Running running;
    private volatile boolean isClosed;
    private volatile @Nullable MirrorMeters meters;

    private NodeMirror(Vertx vertx, Bus bus, OwnCluster own, MeterRegistry registry) {
        this.vertx = (VertxInternal) vertx;
        this.context = this.vertx.createEventLoopContext();
        this.bus = bus;
        this.own = own;
        this.registry = registry;
        this.commands = new MirrorCommands(vertx, own, this::rounds);
    }

    /** Starts the mirror, which runs until {@link #stop}. */
    public static NodeMirror start(Vertx vertx, Bus bus, OwnCluster own, MeterRegistry registry) {
        NodeMirror mirror = new NodeMirror(vertx, bus, own, registry);
        // An alert depends on this series, so it exists without a mirror too.
        Gauge.builder("tailrace.mirror.problems", mirror, NodeMirror::problemCount)
                .description(
                        "Partitions that this node cannot mirror, and on the controller the problems of the status")
                .strongReference(true)
                .register(registry);
        own.metadata().onChange(mirror::onImage);
        mirror.onImage(own.image());
        return mirror;
    }

    /** Stops copying, and closes the connections to the source. */
    public Future<Void> stop() {
        return onContext(() -> {
            isClosed = true;
            reconcile();
            return Future.succeededFuture();
        });
    }

    /** Returns the number of partitions that this node cannot copy, and on the controller also of other problems. */
    public long problemCount() {
        Running now = running;
        MirrorMeters known = meters;
        if (now == null || known == null) {
            return 0;
        }
        return known.failingPartitions() + (own.isController() ? now.rounds().problemCount() : 0);
    }

    private void onImage(ClusterImage image) {
        boolean isRelevant =
                running != null || !image.configs(ImportState.SETTINGS).isEmpty();
        if (isRelevant && !isClosed && isReconcileScheduled.compareAndSet(false, true)) {
            context.runOnContext(now -> {
                isReconcileScheduled.set(false);
                reconcile();
            });
        }
    }

    private void reconcile() {
        Optional<MirrorSettings> settings = isClosed ? Optional.empty() : MirrorSettings.of(own.image());
        Running before = running;
        if (before != null && !settings.equals(Optional.of(before.source().settings()))) {
            running = null;
            vertx.cancelTimer(before.timer());
            before.copier().close();
            before.source().close();
        }
        if (running == null && settings.isPresent()) {
            MirrorMeters known = Objects.requireNonNullElseGet(meters, () -> new MirrorMeters(registry));
            meters = known;
            SourceCluster source = new SourceCluster(vertx, settings.get(), own.seal());
            running = new Running(
                    source,
                    new RecordCopier(vertx, bus, source, own, known),
                    new MirrorRounds(source, own),
                    vertx.setPeriodic(ROUND_MS, due -> commands.round()));
            onImage(own.image()); // check again: onImage may have ignored a change while running was null
        }
        Running now = running;
        if (now != null) {
            now.copier().onImage();
        }
    }

    private Optional<MirrorRounds> rounds() {
        reconcile();
        return Optional.ofNullable(running).map(Running::rounds);
    }

    @Override
    public byte type() {
        return MirrorProtocol.RESOURCE_TYPE;
    }

    @Override
    public Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode) {
        Supplier<Future<DescribeConfigsResponseData>> status = () -> new MirrorStatus(own)
                .rows(rounds())
                .map(rows -> CommandConfigsApi.described(request, Outcome.ok(), rows));
        Future<DescribeConfigsResponseData> described;
        if (request.resources().getFirst().resourceName().equals(MirrorStatus.PROBLEMS)) {
            described = onContext(
                    () -> Future.succeededFuture(CommandConfigsApi.described(request, Outcome.ok(), problems())));
        } else if (MirrorSettings.of(own.image()).isEmpty()) {
            // Without a mirror, respond locally instead of asking the controller: every open console polls this.
            described = onContext(status);
        } else {
            described = atController(request, DESCRIBE_VERSION, isFromNode, status);
        }
        return described.otherwise(failure -> CommandConfigsApi.described(request, toOutcome(failure), List.of()));
    }

    private List<Map.Entry<String, String>> problems() {
        Running now = running;
        return now == null ? List.of() : List.copyOf(now.copier().problems().entrySet());
    }

    @Override
    public Future<IncrementalAlterConfigsResponseData> command(
            IncrementalAlterConfigsRequestData request, boolean isFromNode) {
        IncrementalAlterConfigsRequestData.AlterConfigsResource command =
                request.resources().iterator().next();
        Map<String, String> arguments = CommandConfigsApi.arguments(command);
        return this.<IncrementalAlterConfigsResponseData>atController(
                        request, COMMAND_VERSION, isFromNode, () -> commands.run(
                                        MirrorCommand.parse(command.resourceName(), arguments, request.validateOnly()))
                                .map(report -> CommandConfigsApi.reported(
                                        request, new Outcome(Errors.NONE, String.join("\n", report)))))
                .otherwise(failure -> CommandConfigsApi.reported(request, toOutcome(failure)));
    }

    private <R extends ApiMessage> Future<R> atController(
            ApiMessage request, int version, boolean isFromNode, Supplier<Future<R>> here) {
        return onContext(() -> {
            int controller = own.image().controllerId();
            if (controller == own.nodeId()) {
                return here.get();
            }
            return isFromNode || controller < 0
                    ? Future.failedFuture(
                            Errors.NOT_CONTROLLER.exception("The cluster is electing a controller; try again."))
                    : own.ask(controller, request, version);
        });
    }

    private <R> Future<R> onContext(Supplier<Future<R>> work) {
        Promise<R> result = vertx.getOrCreateContext().promise();
        context.runOnContext(
                now -> Future.succeededFuture().compose(any -> work.get()).onComplete(result));
        return result.future();
    }

    private static Outcome toOutcome(Throwable failure) {
        if (!(failure instanceof MirrorException
                || failure instanceof KafkaException
                || failure instanceof IOException
                || failure instanceof ReplyException
                || StoppedException.explains(failure))) {
            LOG.error("a request to the mirror failed", failure);
        }
        return Outcome.refused(
                failure instanceof NotControllerException ? Errors.NOT_CONTROLLER : Errors.INVALID_REQUEST,
                failure instanceof MirrorException
                        ? MirrorException.reason(failure, 2 * MirrorNotes.MAX_CHARACTERS)
                        : MirrorException.reason(failure));
    }
}
