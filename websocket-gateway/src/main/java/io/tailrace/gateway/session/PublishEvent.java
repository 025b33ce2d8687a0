// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import org.apache.kafka.common.Uuid;

/** The events of a {@link PublishSession}. */
public sealed interface PublishEvent {

    /** The partition that a record goes to. */
    record Lane(Uuid topicId, int partition) {}

    /** The client sends a record. */
    record Came(long seq, Lane lane, NewRecord record) implements PublishEvent {}

    /** The client sends a record that cannot be written. */
    record Refused(long seq, ErrorCode code, String text) implements PublishEvent {}

    /** The requested producer id has arrived. */
    record Given(long producerId) implements PublishEvent {}

    /** No producer id is available now. */
    record NotGiven(ErrorCode code, String text) implements PublishEvent {}

    /** The client has confirmed that it received all frames before the ping with this number. */
    record Heard(long probe) implements PublishEvent {}

    /**
     * The batch is on disk on all in-sync replicas.
     *
     * @param offset the offset of the first record, or -1 if it is no longer known
     */
    record Written(Lane lane, long offset) implements PublishEvent {}

    /** This attempt wrote none of the records. */
    record NotWritten(Lane lane, ErrorCode code, String text) implements PublishEvent {}

    /** An earlier batch is missing from the log. */
    record OutOfOrder(Lane lane) implements PublishEvent {}

    /**
     * The batch may or may not have been written.
     *
     * @param why the error that caused the doubt
     */
    record NotKnown(Lane lane, String why) implements PublishEvent {}

    /** The next attempt is due. */
    record Due(Lane lane) implements PublishEvent {}
}
