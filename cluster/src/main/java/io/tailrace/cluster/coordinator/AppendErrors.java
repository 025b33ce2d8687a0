// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import org.apache.kafka.common.protocol.Errors;

/** Classifies the errors of a failed append, and translates them for clients. */
final class AppendErrors {

    private AppendErrors() {}

    /** Returns true if the error proves that nothing was written. Everything else may be in the log now or later. */
    static boolean provesNothingWritten(Errors error) {
        return switch (error) {
            case NOT_ENOUGH_REPLICAS,
                    MESSAGE_TOO_LARGE,
                    RECORD_LIST_TOO_LARGE,
                    INVALID_RECORD,
                    INVALID_TIMESTAMP,
                    THROTTLING_QUOTA_EXCEEDED,
                    INVALID_PRODUCER_EPOCH,
                    TRANSACTION_COORDINATOR_FENCED,
                    POLICY_VIOLATION -> true;
            default -> false;
        };
    }

    /**
     * Returns true if the error concerns only the producer whose batch failed. Other waiting requests must get a
     * retriable error instead. With this error their clients would give up, and a transaction coordinator would assume
     * that its marker needs no retry.
     */
    static boolean concernsOneProducer(Errors error) {
        return switch (error) {
            case INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED, INVALID_TXN_STATE -> true;
            default -> false;
        };
    }

    /** Returns the error that the client gets, with the same mapping as Kafka's coordinators. */
    static Errors forClient(Errors error) {
        return switch (error) {
            case UNKNOWN_TOPIC_OR_PARTITION,
                    NOT_ENOUGH_REPLICAS,
                    NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                    REQUEST_TIMED_OUT,
                    THROTTLING_QUOTA_EXCEEDED,
                    NETWORK_EXCEPTION -> Errors.COORDINATOR_NOT_AVAILABLE;
            case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR ->
                Errors.NOT_COORDINATOR;
            case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE -> Errors.UNKNOWN_SERVER_ERROR;
            default -> error;
        };
    }
}
