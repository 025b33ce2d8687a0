// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.broker.nodes.MemoryPlans;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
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

    private static final int THREADS = 2;

    private final RegistryDependencies deps;
    private final ParsedSchemas parsed;
    private final MemoryAccount stored;

    /** Separate threads for requests that contain a schema, so that slow compatibility checks do not delay reads. */
    private final WorkerExecutor comparing;

    private @Nullable RegistryApi api;

    RegistryWorkers(RegistryDependencies deps) {
        this.deps = deps;
        MemoryPlan plan = MemoryPlans.of(deps.vertx());
        MemoryAccount cache = plan.account(MemoryUse.PARSED_SCHEMAS);
        this.stored = plan.account(MemoryUse.SCHEMAS);
        this.parsed = new ParsedSchemas(new PlannedMemory(plan, cache));
        cache.onExcess(parsed::shrink);
        this.comparing = deps.vertx().createSharedWorkerExecutor("tailrace-schemas", THREADS);
    }

    private record PlannedMemory(MemoryPlan plan, MemoryAccount cache) implements ParsedSchemas.Memory {
        @Override
        public long cacheBytes() {
            return cache.limitBytes();
        }

        @Override
        public long maxParseBytes() {
            return plan.heapBytes() / 3;
        }

        /** One large schema is parsed at a time, so a full node can afford some memory above its ceiling. */
        @Override
        public long freeParseBytes() {
            return Math.clamp(plan.freeBytes(), maxParseBytes() / 16, maxParseBytes());
        }

        @Override
        public void onCached(long bytes) {
            cache.set(bytes);
        }
    }

    /** Returns the account of the registered schemas. */
    MemoryAccount stored() {
        return stored;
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
                    parsed, stored::limitBytes, () -> deps.metadata().image().clusterId());
        }
        return api;
    }
}
