// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A compaction pass's claim on its log. It locks nothing; it only shows whether the pass's view of the log is still valid. The
 * log voids it when it is truncated, deleted, reopened or claimed again. The worker checks it between steps, and the log accepts
 * no result under a void claim. Retention continues meanwhile: it removes whole segments, which the log notices by itself.
 *
 * <p>Safe from any thread.
 */
public final class CleaningClaim {

    private final AtomicBoolean isVoid = new AtomicBoolean();

    /** Returns true if the claim was revoked, which is permanent. */
    public boolean isVoid() {
        return isVoid.get();
    }

    /** Invalidates the claim, because the log has changed. */
    public void revoke() {
        isVoid.set(true);
    }
}
