// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A token that tells a compaction pass whether its view of the log is still valid. It locks nothing.
 *
 * <p>The log revokes the claim when it is truncated, deleted, reopened or claimed again. The cleaner checks it between
 * steps, and the log accepts no result under a revoked claim. Retention does not revoke it, because the log notices
 * removed segments when the result is swapped in.
 *
 * <p>Thread-safe.
 */
public final class CleaningClaim {

    private final AtomicBoolean isVoid = new AtomicBoolean();
    private final AtomicBoolean hasFailed = new AtomicBoolean();

    /** Returns true if the claim was revoked, which is permanent. */
    public boolean isVoid() {
        return isVoid.get();
    }

    /** Invalidates the claim, because the log has changed. */
    public void revoke() {
        isVoid.set(true);
    }

    /** Records that the pass has failed, and would fail again. The log issues no other claim until it revokes this one. */
    public void fail() {
        hasFailed.set(true);
    }

    public boolean hasFailed() {
        return hasFailed.get();
    }
}
