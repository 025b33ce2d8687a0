// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing.quarkus;

import io.quarkus.deployment.builditem.Startable;
import io.tailrace.testing.RunningNode;
import org.jspecify.annotations.Nullable;

/** Adapts a {@link RunningNode} to the lifecycle of a Quarkus Dev Service. */
final class StartableNode implements Startable {

    private @Nullable RunningNode node;

    @Override
    public void start() {
        node = RunningNode.start();
    }

    @Override
    public @Nullable String getConnectionInfo() {
        return node == null ? null : node.address();
    }

    /** Returns null, because the node runs without a container. */
    @Override
    public @Nullable String getContainerId() {
        return null;
    }

    @Override
    public void close() {
        if (node != null) {
            node.close();
        }
    }
}
