// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import java.io.IOException;
import java.util.Map;

/** Sends blocking calls to the nodes of the cluster. */
interface BackupNodes {

    /** Sends all calls at once, and returns each node's response. A failure or timeout becomes {@link BackupCall.Declined}. */
    Map<Integer, BackupCall> ask(Map<Integer, ? extends BackupCall> calls, long timeoutMs);

    /** Like {@link #ask}, but throws if any node declines. */
    default Map<Integer, BackupCall> askOrThrow(Map<Integer, ? extends BackupCall> calls, long timeoutMs)
            throws IOException {
        Map<Integer, BackupCall> responses = ask(calls, timeoutMs);
        for (Map.Entry<Integer, BackupCall> response : responses.entrySet()) {
            if (response.getValue() instanceof BackupCall.Declined declined) {
                throw new IOException("node " + response.getKey() + ": " + declined.reason());
            }
        }
        return responses;
    }
}
