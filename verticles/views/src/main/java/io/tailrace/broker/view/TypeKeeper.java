// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigAlteration;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.time.SteadyClock;
import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewPreview;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after the types of a view that this node leads, for one definition of it. It adds the types of the source's schema for the
 * columns that have none, so that it does not matter how the view was created. It never guesses from values, because nobody would see
 * the guess. It also notices the values that do not fit. Thread-safe.
 */
final class TypeKeeper implements SourceDecoder.Observer {

    private static final Logger LOG = LoggerFactory.getLogger(TypeKeeper.class);

    /** A view that has derived no row for this long samples its source, and a failed attempt is repeated after this time. */
    private static final long PAUSE_MS = 30_000;

    private static final long REPORT_MS = TimeUnit.DAYS.toMillis(1);

    private record Misfit(List<String> fields, long atMs) {}

    final ViewDefinition view;

    private final String name;
    private final ContextInternal context;
    private final NodeViews.Dependencies deps;
    private final Function<ViewDefinition, Future<ViewPreview>> sampler;
    private final MisfitCheck check;
    private final Set<String> untyped;
    private final AtomicBoolean isExamined = new AtomicBoolean();
    private volatile boolean hasSeenRow;
    private volatile boolean isClosed;
    private volatile long timer = -1;
    private volatile @Nullable Misfit last;

    TypeKeeper(
            TopicImage topic,
            ContextInternal context,
            NodeViews.Dependencies deps,
            Function<ViewDefinition, Future<ViewPreview>> sampler) {
        this.name = topic.name();
        this.view = ViewDefinition.of(topic.configs()).orElseThrow();
        this.context = context;
        this.deps = deps;
        this.sampler = sampler;
        this.check = new MisfitCheck(view);
        Set<String> typed =
                view.types().keySet().stream().map(ColumnTypes::column).collect(Collectors.toSet());
        this.untyped = view.columns().stream().filter(it -> !typed.contains(it)).collect(Collectors.toSet());
    }

    void start() {
        if (!untyped.isEmpty()) {
            timer = context.setTimer(PAUSE_MS, due -> {
                if (!hasSeenRow && isExamined.compareAndSet(false, true)) {
                    examine();
                }
            });
        }
    }

    void close() {
        isClosed = true;
        context.owner().cancelTimer(timer);
    }

    @Override
    public void onRow(String format, SourceEvent event, Map<String, String> row) {
        hasSeenRow = true;
        if (!isExamined.get()
                && untyped.stream()
                        .anyMatch(it ->
                                !event.value().declaredTypes(event.path(it)).isEmpty())
                && isExamined.compareAndSet(false, true)) {
            context.runOnContext(here -> examine());
        }
        List<String> misfits = check.misfits(row);
        if (!misfits.isEmpty()) {
            last = new Misfit(misfits, SteadyClock.nowMs());
        }
    }

    private void examine() {
        if (isClosed) {
            return;
        }
        sampler.apply(view).compose(this::record).onFailure(failure -> {
            LOG.debug("view={}: cannot find the types of its source", name, failure);
            retry();
        });
    }

    /** It appends, so it never replaces a type that somebody has declared meanwhile. The new definition then closes this keeper. */
    private Future<?> record(ViewPreview preview) {
        Map<String, ColumnType> found = new LinkedHashMap<>(ColumnTypes.parse(preview.schemaTypes()));
        found.keySet().removeIf(path -> !untyped.contains(ColumnTypes.column(path)));
        if (found.isEmpty() || isClosed) {
            isExamined.set(preview.records() > 0 && hasSeenRow); // A schema may still come with the next row.
            return Future.succeededFuture();
        }
        String types = ColumnTypes.format(found);
        LOG.info("view={}: adding the types of its source's schema: {}", name, types);
        ConfigChange change = new ConfigChange(ConfigOperation.APPEND, ViewDefinition.TYPES, Optional.of(types));
        return deps.controller()
                .apply(new AlterConfigs(
                        List.of(new ConfigAlteration(ConfigTarget.topic(name), List.of(change))), false, false))
                .onSuccess(reply -> retry()); // The controller may have refused.
    }

    private void retry() {
        if (!isClosed) {
            timer = context.setTimer(PAUSE_MS, due -> examine());
        }
    }

    /** Returns the problem of a view that has derived a misfit within the last day. */
    Optional<Problem> problem() {
        return Optional.ofNullable(last)
                .filter(it -> SteadyClock.nowMs() - it.atMs < REPORT_MS)
                .map(it -> ProblemCode.VIEW_VALUES_MISFIT.at(
                        deps.nodeId(),
                        "the view " + name + " has received a value that does not fit "
                                + String.join(", ", it.fields)));
    }
}
