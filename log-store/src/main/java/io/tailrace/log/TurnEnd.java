// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.List;

/**
 * What {@link ShardLog#endTurn} did.
 *
 * @param ticket what has to be synced now; {@link SyncTicket#isEmpty} when nothing, or when one is still out
 * @param failures the logs with a failed write in this turn. Nothing that was appended to them since the last turn is in the log
 */
public record TurnEnd(SyncTicket ticket, List<LogFailure> failures) {
    public TurnEnd {
        failures = List.copyOf(failures);
    }
}
