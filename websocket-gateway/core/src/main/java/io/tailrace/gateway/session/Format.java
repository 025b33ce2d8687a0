// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** The form in which a subscriber receives records. */
public enum Format {

    /** The subscriber receives individual records. */
    RECORDS,

    /** Whole batches as stored in the log, so individual records cannot be filtered. */
    BATCHES
}
