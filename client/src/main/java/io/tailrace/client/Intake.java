// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.Claim;

/** Supplies a {@link ProcessingRun} with the records of its group. It runs only on the subscriber's context. */
interface Intake {
    /** Reads on, as far as the run has room. */
    void read();

    /** Returns true if a batch with records of this claim must not wait for more. */
    boolean lacksRoom(Claim claim);

    /** Returns false while no work may start, because the group may have removed the member. */
    boolean isConfirmed();
}
