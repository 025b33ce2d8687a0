// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.memory.MemoryPlan;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;

/** Passes a node's {@link MemoryPlan} to its verticles. Each node has a Vert.x instance of its own. */
public final class MemoryPlans {

    private static final String KEY = "plan";

    private record Attached(MemoryPlan plan) implements Shareable {}

    private MemoryPlans() {}

    /** @throws IllegalStateException if a part of the node already uses another plan */
    public static void attach(Vertx vertx, MemoryPlan plan) {
        if (map(vertx).putIfAbsent(KEY, new Attached(plan)) != null) {
            throw new IllegalStateException("this Vert.x instance already has a memory plan");
        }
    }

    /** Returns the plan of the node that {@code vertx} runs, or a default plan if it runs no whole node. */
    public static MemoryPlan of(Vertx vertx) {
        return map(vertx)
                .computeIfAbsent(KEY, key -> new Attached(new MemoryPlan(MemoryPlan.DEFAULT_HEAP_BYTES)))
                .plan();
    }

    private static LocalMap<String, Attached> map(Vertx vertx) {
        return vertx.sharedData().getLocalMap(MemoryPlans.class.getName());
    }
}
