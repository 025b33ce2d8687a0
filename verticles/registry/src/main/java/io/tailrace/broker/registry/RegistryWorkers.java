// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.schemas.registry.ParsedSchemas;
import io.tailrace.schemas.registry.RegistryApi;
import io.tailrace.schemas.registry.RegistryDecision;
import io.tailrace.schemas.registry.RegistryRequest;
import io.tailrace.schemas.registry.RegistryRights;
import io.tailrace.schemas.registry.RegistryState;
import io.vertx.core.Future;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Runs the registry's decisions and parsers off the event loops. Thread-safe; futures complete on the caller's context.
 */
final class RegistryWorkers {

    /** Registrations are rejected when the schemas take this share of the heap. */
    static final long CAPACITY_BYTES = Runtime.getRuntime().maxMemory() / 6;

    private static final long CACHE_BYTES = Runtime.getRuntime().maxMemory() / 16;
    private static final int THREADS = 2;

    private final RegistryDependencies deps;
    private final ParsedSchemas parsed = new ParsedSchemas(CACHE_BYTES);

    /** Separate threads for requests that contain a schema, so that slow compatibility checks do not delay reads. */
    private final WorkerExecutor comparing;

    private @Nullable RegistryApi api;

    RegistryWorkers(RegistryDependencies deps) {
        this.deps = deps;
        this.comparing = deps.vertx().createSharedWorkerExecutor("tailrace-schemas", THREADS);
    }

    ParsedSchemas parsed() {
        return parsed;
    }

    Future<RegistryDecision> decide(RegistryState state, RegistryRequest request, RegistryRights rights) {
        Callable<RegistryDecision> work = () -> api().decide(state, request, rights);
        return request.isGet() ? deps.vertx().executeBlocking(work, false) : comparing.executeBlocking(work, false);
    }

    /** Creates the API on first use, so that a node without schemas does not load its classes. */
    private synchronized RegistryApi api() {
        if (api == null) {
            api = new RegistryApi(
                    parsed, CAPACITY_BYTES, () -> deps.metadata().image().clusterId());
        }
        return api;
    }
}
