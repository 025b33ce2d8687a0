// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static io.tailrace.broker.controller.RedirectingControllerClient.GRACE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class RedirectingControllerClientTest {

    private static final long TIMEOUT_MS = 120_000;
    private static final ControllerRequest REQUEST = new ControllerRequest.UnregisterBroker(4);
    private static final ControllerReply DONE = new ControllerReply.Done(Outcome.ok());

    private final AtomicLong cutOffMs = new AtomicLong(1);
    private final List<ControllerRequest> sent = new CopyOnWriteArrayList<>();

    @Test
    void sendsARequestAfterAShortOutage(Vertx vertx) throws TimeoutException {
        Future<ControllerReply> reply = submit(vertx);
        assertThat(sent).isEmpty();

        cutOffMs.set(0);

        assertThat(reply.await(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isEqualTo(DONE);
        assertThat(sent).containsExactly(REQUEST);
    }

    @Test
    void rejectsARequestWithoutSendingItIfTheOutageLasts(Vertx vertx) throws TimeoutException {
        Future<ControllerReply> reply = submit(vertx);

        cutOffMs.set(GRACE_MS);

        ControllerReply.Refused refused = (ControllerReply.Refused) reply.await(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        assertThat(refused.outcome().error()).isEqualTo(Errors.NOT_CONTROLLER);
        assertThat(sent).isEmpty();
    }

    private Future<ControllerReply> submit(Vertx vertx) {
        ControllerClient controller = (request, timeoutMs) -> {
            sent.add(request);
            return Future.succeededFuture(DONE);
        };
        return new RedirectingControllerClient(vertx, controller, cutOffMs::get).submit(REQUEST, 2 * TIMEOUT_MS);
    }
}
