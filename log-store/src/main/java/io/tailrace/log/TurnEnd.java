// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.List;

/**
 * The result of {@link ShardLog#endTurn}.
 *
 * @param ticket the files to sync now; empty if there are none, or if an earlier sync is still in flight
 * @param failures the logs whose write failed; none of the batches appended to them since the previous call were stored
 */
public record TurnEnd(SyncTicket ticket, List<LogFailure> failures) {
    public TurnEnd {
        failures = List.copyOf(failures);
    }
}
