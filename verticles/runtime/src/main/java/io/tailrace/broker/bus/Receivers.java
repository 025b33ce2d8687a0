// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps the receivers of messages between nodes, which use Vert.x's own replies. */
public final class Receivers {

    private static final Logger LOG = LoggerFactory.getLogger(Receivers.class);

    private Receivers() {}

    /**
     * Wraps a receiver so that its exceptions are logged and fail the request at once. Vert.x drops them (seen in 5.2.0), and the
     * sender would wait for its timeout.
     */
    public static <T> Handler<Message<T>> thatAnswer(Handler<Message<T>> receiver) {
        return message -> {
            try {
                receiver.handle(message);
            } catch (RuntimeException bug) {
                // The body stays out of the log, because it may hold records.
                LOG.error("{} failed to handle a message", message.address(), bug);
                message.fail(0, bug.toString());
            }
        };
    }
}
