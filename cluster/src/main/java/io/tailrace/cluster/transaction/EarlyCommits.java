// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.transaction.TransactionRequest.End;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol.OwnEpoch;
import java.util.HashMap;
import java.util.Map;

/**
 * Commits that have overtaken the records of their transaction.
 *
 * <p>The Java producer (4.0 to 4.4 at least) looks whether it has unsent records, and then for the next request. If the application writes and commits between
 * the two, the commit goes out first. INVALID_TXN_STATE would be the end of that producer. With CONCURRENT_TRANSACTIONS it asks again, and only when its records
 * are written. Whoever has still written nothing then means it, and hears the truth.
 *
 * <p>Soft state: another coordinator says it once more.
 */
final class EarlyCommits {

    /** By transactional id, who was told to ask again. */
    private final Map<String, ProducerIdentity> told = new HashMap<>();

    /** Whether to tell the producer to ask again; once for each epoch. */
    boolean asksTooEarly(End commit) {
        ProducerIdentity producer = new ProducerIdentity(commit.producerId(), commit.producerEpoch());
        return commit.protocol() instanceof OwnEpoch && !producer.equals(told.put(commit.transactionalId(), producer));
    }

    void forget(String transactionalId) {
        told.remove(transactionalId);
    }
}
