// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.store.StoreAddress;

/**
 * What the operator has set for a backup.
 *
 * @param timeoutMs of each request to the store
 */
public record BackupRules(StoreAddress address, String secret, long intervalMs, long retentionMs, long timeoutMs) {

    /** Without the secret. */
    @Override
    public String toString() {
        return "BackupRules[" + address + "]";
    }
}
