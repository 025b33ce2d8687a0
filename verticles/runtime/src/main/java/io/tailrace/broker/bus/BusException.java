// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import org.apache.kafka.common.protocol.Errors;

/**
 * Why a request on the bus got no answer. Clients get NOT_LEADER_OR_FOLLOWER for each partition of the request: of the retriable codes, only
 * this one is retried by producers and consumers alike. Carries no stack trace: it is an outcome of the environment, not a bug.
 */
public final class BusException extends RuntimeException {

    private static final Errors ERROR = Errors.NOT_LEADER_OR_FOLLOWER;

    private BusException(String message) {
        super(message, null, false, false);
    }

    /** The address has no receiver: a shard is starting or stopping, or a node has left. */
    static BusException unreachable(String address) {
        return new BusException("nobody answers at " + address);
    }

    /** Too many requests wait at the address already. */
    static BusException overloaded(String address, int limit) {
        return new BusException(limit + " requests wait at " + address + " already");
    }

    /** The code for the client, for each partition of the request. */
    public Errors error() {
        return ERROR;
    }

    /** The code for whatever made a request fail; UNKNOWN_SERVER_ERROR if it is not the bus's. */
    public static Errors errorOf(Throwable failure) {
        return failure instanceof BusException ? ERROR : Errors.forException(failure);
    }
}
