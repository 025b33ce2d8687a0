// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.transaction.TransactionRequest.End;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol.OwnEpoch;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects commits that arrive before the records of their transaction.
 *
 * <p>The Java producer (4.0 to 4.4 at least) first checks for unsent records, and then picks its next request. If the
 * application writes and commits in between, the commit is sent first. The usual error, INVALID_TXN_STATE, would be
 * fatal for that producer. So it first gets CONCURRENT_TRANSACTIONS, after which it sends its records and then retries
 * the commit. If the transaction is still empty at the retry, the producer gets INVALID_TXN_STATE.
 *
 * <p>This state is not replicated. After a change of coordinator, the producer is asked to retry once more.
 */
final class EarlyCommits {

    /** The producers that were asked to retry, by transactional id. */
    private final Map<String, ProducerIdentity> retried = new HashMap<>();

    /**
     * Returns true if a producer that commits an empty transaction should be asked to retry, because its records may
     * still be on their way. Returns true only once per producer epoch.
     */
    boolean shouldRetry(End commit) {
        ProducerIdentity producer = new ProducerIdentity(commit.producerId(), commit.producerEpoch());
        return commit.protocol() instanceof OwnEpoch
                && !producer.equals(retried.put(commit.transactionalId(), producer));
    }

    void forget(String transactionalId) {
        retried.remove(transactionalId);
    }
}
