// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.core.LifecycleListener;

/**
 * Detects that Hazelcast has shut its member down after a failed split-brain merge. A merge fails if it takes too long,
 * for example while another member hangs. A shutdown by the node itself is not reported.
 */
public final class FailedMerge implements LifecycleListener {

    private final Runnable ended;
    private volatile boolean merging;

    public FailedMerge(Runnable ended) {
        this.ended = ended;
    }

    @Override
    public void stateChanged(LifecycleEvent event) {
        LifecycleState state = event.getState();
        if (state == LifecycleState.SHUTTING_DOWN && merging) {
            ended.run();
        }
        merging = state == LifecycleState.MERGING;
    }
}
