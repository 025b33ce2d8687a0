// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.util.List;

/** The effects of a {@link PublishSession}. */
public sealed interface PublishEffect {

    /** Request a producer id; the result is Given or NotGiven. */
    record AskProducer() implements PublishEffect {}

    /** Send a frame to the client. */
    record Tell(ServerFrame frame) implements PublishEffect {}

    /** Ask the client to confirm that it has received all earlier frames; the result is {@link PublishEvent.Heard}. */
    record Probe(long number) implements PublishEffect {}

    /** Write records as one batch; the result is Written, NotWritten, OutOfOrder or NotKnown. */
    record Write(PublishEvent.Lane lane, long producerId, int sequence, List<NewRecord> records)
            implements PublishEffect {}

    /** Send {@link PublishEvent.Due} after a pause, to retry the partition's batch. */
    record Wait(PublishEvent.Lane lane) implements PublishEffect {}
}
