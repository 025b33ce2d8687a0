// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.broker.request.RequestContext;

/** The quota for creating and deleting partitions ({@code controller_mutation_rate}, KIP-599). Thread-safe. */
public interface MutationQuota {

    /**
     * Charges {@code partitions} to the client's quota. If the quota is used up and the version supports it, the
     * request is rejected and nothing is charged. Older versions are charged anyway, and throttled after the response.
     *
     * @param strict whether the request's version knows THROTTLING_QUOTA_EXCEEDED
     * @return false if the request is rejected
     */
    boolean take(RequestContext context, boolean strict, int partitions);

    /** Refunds the quota for partitions that were not created or deleted after all. */
    void giveBack(RequestContext context, int partitions);

    /** Returns a quota without a limit. */
    static MutationQuota none() {
        return new MutationQuota() {
            @Override
            public boolean take(RequestContext context, boolean strict, int partitions) {
                return true;
            }

            @Override
            public void giveBack(RequestContext context, int partitions) {}
        };
    }
}
