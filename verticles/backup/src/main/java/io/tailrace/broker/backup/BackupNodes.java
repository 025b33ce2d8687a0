// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import java.io.IOException;
import java.util.Map;

/** The nodes of the cluster, for a thread that may block. */
interface BackupNodes {

    /** Sends all calls at once, and returns each node's response. A node that fails or is too slow has {@link BackupCall.Declined}. */
    Map<Integer, BackupCall> ask(Map<Integer, ? extends BackupCall> calls, long timeoutMs);

    /** As {@link #ask}, but fails if any node declines. */
    default Map<Integer, BackupCall> demand(Map<Integer, ? extends BackupCall> calls, long timeoutMs)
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
