// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.List;

/**
 * The result of {@link ShardLog#endTurn}.
 *
 * @param ticket the files to sync now; empty if there are none, or a ticket is in flight
 * @param failures the logs whose write failed; they lack all batches appended in this turn
 */
public record TurnEnd(SyncTicket ticket, List<LogFailure> failures) {
    public TurnEnd {
        failures = List.copyOf(failures);
    }
}
