// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import java.util.OptionalDouble;
import java.util.OptionalInt;

/**
 * The sizes that the user has chosen. Where one is empty, each workload uses its default.
 *
 * @param maxSettling the most further warm-up rounds, which run while a server compiles
 * @param seconds the length of a turn
 * @param keyedPerS the messages per second in the workload {@code keyed}
 */
public record Sizes(
        OptionalInt clients,
        OptionalInt rounds,
        OptionalInt warmUps,
        int maxSettling,
        OptionalDouble seconds,
        OptionalDouble keyedPerS,
        OptionalDouble broadcastsPerS) {

    public Sizes {
        if (clients.orElse(1) < 1 || rounds.orElse(1) < 1 || warmUps.orElse(0) < 0 || maxSettling < 0) {
            throw new IllegalArgumentException(
                    "--clients and --rounds must be above 0, and --warm and --settle at least 0");
        }
        if (!(seconds.orElse(1) > 0 && keyedPerS.orElse(1) > 0 && broadcastsPerS.orElse(1) > 0)) {
            throw new IllegalArgumentException("--seconds, --rate and --broadcasts must be above 0");
        }
    }

    long turnNs(double defaultS) {
        return (long) (seconds.orElse(defaultS) * 1e9);
    }
}
