// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

/**
 * The transactional context of an append.
 *
 * @param transactionVersion Kafka's transaction version. From 2 on each transaction has its own epoch (KIP-890), so a
 *     marker's epoch must be above that of the data
 * @param verificationGuard the result of {@link ProducerStates#beginVerification}, or 0 for none
 */
public record TransactionTerms(int transactionVersion, long verificationGuard) {

    public static final long NO_GUARD = 0;

    private static final int EPOCH_PER_TRANSACTION = 2;

    /** The terms for non-transactional and replicated batches. */
    public static final TransactionTerms NONE = new TransactionTerms(0, NO_GUARD);

    private static final TransactionTerms JOINED_WITH_OWN_EPOCH = new TransactionTerms(EPOCH_PER_TRANSACTION, NO_GUARD);

    public static TransactionTerms ofMarker(int transactionVersion) {
        return new TransactionTerms(transactionVersion, NO_GUARD);
    }

    public static TransactionTerms verified(long guard) {
        return new TransactionTerms(0, guard);
    }

    /** Returns the terms for a transaction with its own epoch, after the coordinator has added the partition to it. */
    public static TransactionTerms joinedWithOwnEpoch() {
        return JOINED_WITH_OWN_EPOCH;
    }

    boolean hasOwnEpoch() {
        return transactionVersion >= EPOCH_PER_TRANSACTION;
    }
}
