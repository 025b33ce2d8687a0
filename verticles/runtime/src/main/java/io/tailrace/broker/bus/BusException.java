// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reports that a request on the bus got no reply. Clients get NOT_LEADER_OR_FOLLOWER for each partition of the request,
 * because that is the only code which both producers and consumers retry. The exception is expected, so it has no stack
 * trace.
 */
public final class BusException extends ReplyException {

    private static final Errors ERROR = Errors.NOT_LEADER_OR_FOLLOWER;

    private BusException(String message) {
        super(ReplyFailure.ERROR, message);
    }

    /** The address has no receiver: a shard is starting or stopping, or a node has left. */
    static BusException unreachable(String address) {
        return new BusException("no receiver at " + address);
    }

    /** The address has reached its limit of waiting requests. */
    static BusException overloaded(String address, int limit) {
        return new BusException("too many requests wait at " + address + ": the limit is " + limit);
    }

    /** Returns the error that the client gets for each partition of the request. */
    public Errors error() {
        return ERROR;
    }

    /** Returns the client's error for a failed request. An unexpected exception maps to UNKNOWN_SERVER_ERROR. */
    public static Errors errorOf(Throwable failure) {
        return failure instanceof BusException ? ERROR : Errors.forException(failure);
    }
}
