// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.registry.SchemaRegistry;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.registry.RegistryApi;
import io.tailrace.schemas.registry.RegistryDecision;
import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.RegistryRequest;
import io.tailrace.schemas.registry.RegistryResponse;
import io.tailrace.schemas.registry.RegistryState;
import io.tailrace.schemas.registry.StoredSchema;
import io.tailrace.schemas.registry.SubjectVersion;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The schema registry of one node. It evaluates each request against its own state first. Only a request that would
 * write goes to the leader, so reads work even if all other nodes are down.
 *
 * <p>Thread-safe. While {@code _schemas} does not exist, it has no thread, timer or subscription.
 */
public final class NodeRegistry implements SchemaRegistry {

    private static final RegistryState NO_SCHEMAS = new RegistryState();
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final RegistryDependencies deps;
    private final boolean isEnabled;
    private final ContextInternal context;
    private final RegistryWorkers workers;
    private final RegistryHost host;
    private final AtomicReference<@Nullable TopicImage> lastTopic = new AtomicReference<>();

    public NodeRegistry(RegistryDependencies deps, boolean isEnabled) {
        this.deps = deps;
        this.isEnabled = isEnabled;
        this.context = ((VertxInternal) deps.vertx()).createEventLoopContext();
        this.workers = new RegistryWorkers(deps);
        this.host = new RegistryHost(deps, workers);
    }

    /** Starts reading {@code _schemas}, now or as soon as the topic is created. */
    public void start() {
        if (isEnabled) {
            deps.metadata().onChange(image -> checkTopic());
            checkTopic();
        }
    }

    private void checkTopic() {
        TopicImage topic = deps.topic().orElse(null);
        if (!Objects.equals(lastTopic.getAndSet(topic), topic)) {
            context.runOnContext(turn -> host.onTopicChanged());
        }
    }

    public Future<Void> stop() {
        return onHost(host::stop);
    }

    @Override
    public Future<RegistryResponse> answer(RegistryRequest request, Caller caller) {
        if (!isEnabled) {
            return Future.failedFuture(
                    RegistryError.NO_SUCH_ROUTE.because("This node runs with schema.registry.enable=false"));
        }
        Supplier<Future<RegistryDecision>> decide = () -> workers.decide(state(), request, caller);
        if (RegistryApi.readsSchemaById(request)) {
            // Before rejecting the request, read the latest schemas and try again. If that read fails, return its
            // error, because clients treat "not found" as final.
            return decide.get()
                    .recover(failure -> failure instanceof RegistryException
                            ? onHost(host::catchUp).compose(current -> decide.get())
                            : Future.failedFuture(failure))
                    .map(RegistryDecision::response);
        }
        return onHost(host::refresh)
                .compose(isCurrent -> isCurrent ? decide.get() : decideInDoubt(request, decide))
                .compose(decision -> decision.writes()
                        ? onHost(() -> host.write(request)).onSuccess(response -> caller.audit(decision, response))
                        : Future.succeededFuture(decision.response()));
    }

    /** An old state still serves the schemas that it has. Only the newest can deny or approve one, or confirm a change that writes nothing. */
    private Future<RegistryDecision> decideInDoubt(RegistryRequest request, Supplier<Future<RegistryDecision>> decide) {
        Supplier<Future<RegistryDecision>> fromNewest =
                () -> onHost(host::catchUp).compose(current -> decide.get());
        if (request.method().equals("PUT") || request.method().equals("DELETE") || isCompatibilityCheck(request)) {
            return fromNewest.get();
        }
        return decide.get()
                .recover(failure -> failure instanceof RegistryException it && restsOnState(it.error())
                        ? fromNewest.get()
                        : Future.failedFuture(failure));
    }

    private static boolean isCompatibilityCheck(RegistryRequest request) {
        return Collections.indexOfSubList(request.path(), List.of("compatibility", "subjects")) >= 0;
    }

    private static boolean restsOnState(RegistryError error) {
        return error != RegistryError.NO_SUCH_ROUTE && (error.status() == NOT_FOUND || error.status() == CONFLICT);
    }

    /** Runs on the registry's context, and completes on the caller's. */
    private <T> Future<T> onHost(Supplier<Future<T>> work) {
        Promise<T> result = context.owner().getOrCreateContext().promise();
        context.runOnContext(
                turn -> Future.succeededFuture().compose(now -> work.get()).onComplete(result));
        return result.future();
    }

    private RegistryState state() {
        return host.tail().map(SchemaTail::state).orElse(NO_SCHEMAS);
    }

    @Override
    public long heapBytes(RegistryRequest request) {
        return RegistryApi.heapBytes(state(), request);
    }

    @Override
    public Optional<StoredSchema> byId(String subject, int id) {
        return state().byId(subject, id);
    }

    @Override
    public Optional<StoredSchema> byGuid(UUID guid) {
        return state().byGuid(guid).stream().findFirst();
    }

    @Override
    public Optional<SubjectVersion> latest(String subject) {
        return versions(subject).reversed().stream().filter(it -> !it.deleted()).findFirst();
    }

    @Override
    public boolean belongsTo(String subject, int id) {
        return hasLive(subject, schema -> schema.id() == id);
    }

    @Override
    public boolean belongsTo(String subject, UUID guid) {
        return hasLive(subject, schema -> schema.guids().contains(guid));
    }

    @Override
    public List<SubjectVersion> versions(String subject) {
        RegistryState state = state();
        return state.versions(state.resolve(subject));
    }

    private boolean hasLive(String subject, Predicate<StoredSchema> wanted) {
        for (SubjectVersion version : versions(subject).reversed()) {
            if (!version.deleted() && wanted.test(version.schema())) {
                return true;
            }
        }
        return false;
    }

    @Override
    public List<String> subjectsOf(StoredSchema schema) {
        RegistryState state = state();
        Set<String> subjects =
                state.versionsWith(schema).map(SubjectVersion::subject).collect(Collectors.toSet());
        return state.withAliases(subjects).distinct().sorted().toList();
    }

    @Override
    public boolean isEmpty() {
        return state().isEmpty();
    }

    @Override
    public boolean isUsed() {
        return isEnabled && deps.topic().isPresent();
    }

    @Override
    public Optional<ParsedSchema> cached(StoredSchema schema) {
        return workers.parsed().cached(schema);
    }

    @Override
    public CompletionStage<ParsedSchema> parse(StoredSchema schema) {
        return cached(schema)
                .map(Future::succeededFuture)
                .orElseGet(() -> deps.vertx().executeBlocking(() -> parseNow(schema), false))
                .toCompletionStage();
    }

    @Override
    public ParsedSchema parseNow(StoredSchema schema) {
        return workers.parsed().get(state(), schema);
    }

    @Override
    public CompletionStage<Void> catchUp() {
        return (isUsed() ? onHost(host::catchUp) : Future.<Void>succeededFuture()).toCompletionStage();
    }
}
