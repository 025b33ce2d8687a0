// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.Read;

/**
 * The result of a read for some {@link WantedKeys}.
 *
 * @param keysVersion the records are complete for the keys of this version; {@link #ALL_KEYS} if none is omitted
 */
public record KeyedResult(Read.Result result, long keysVersion) {

    static final long ALL_KEYS = Long.MAX_VALUE;

    public static KeyedResult whole(Read.Result result) {
        return new KeyedResult(result, ALL_KEYS);
    }

    boolean isWhole() {
        return keysVersion == ALL_KEYS;
    }
}
