// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.broker.request.RequestContext;

/** How many partitions users and clients may create and delete ({@code controller_mutation_rate}, KIP-599). Any thread. */
public interface MutationQuota {

    /**
     * Charges {@code partitions} to the client's quota. If the quota is used up and the version supports it, the request is
     * rejected and nothing is charged. Older versions are charged anyway, and throttled after the response.
     *
     * @param strict whether the request's version knows THROTTLING_QUOTA_EXCEEDED
     * @return whether to go on
     */
    boolean take(RequestContext context, boolean strict, int partitions);

    /** Gives back what was taken for something that did not happen. */
    void giveBack(RequestContext context, int partitions);

    /** No quota. */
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
