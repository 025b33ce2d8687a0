// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.BrokerImage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The heartbeats of a node, taken by the real controller. */
class HeartbeatTest {

    private static final int NODE = 1;
    private static final Uuid THIS_START = new Uuid(1, 1);
    private static final Uuid EARLIER_START = new Uuid(1, 0);

    private final Vertx vertx = Vertx.vertx();
    private final TestController controller = new TestController();
    private final List<String> reasons = Collections.synchronizedList(new ArrayList<>());
    private Heartbeat heartbeat;

    @BeforeEach
    void start() {
        long epoch = controller.register(NODE, THIS_START);
        heartbeat = new Heartbeat(
                vertx,
                vertx.getOrCreateContext(),
                controller,
                controller,
                NODE,
                Map.of(),
                epoch,
                20,
                () -> Future.succeededFuture(controller.register(NODE, THIS_START)),
                reasons::add);
        heartbeat.start();
        until(() -> broker().filter(BrokerImage::active).isPresent());
    }

    @AfterEach
    void stop() throws Exception {
        heartbeat.stop();
        vertx.close().await(30, TimeUnit.SECONDS);
    }

    private Optional<BrokerImage> broker() {
        return Optional.ofNullable(controller.image().brokers().get(NODE));
    }

    @Test
    void registersAnewWhenARegistrationOfAnEarlierStartHasPutItOut() {
        // Any process can register under the id of a node that was fenced for missing heartbeats.
        heartbeat.stop();
        controller.fence(NODE, true);
        long late = controller.register(NODE, EARLIER_START);
        Heartbeat goesOn = new Heartbeat(
                vertx,
                vertx.getOrCreateContext(),
                controller,
                controller,
                NODE,
                Map.of(),
                heartbeat.brokerEpoch(),
                20,
                () -> Future.succeededFuture(controller.register(NODE, THIS_START)),
                reasons::add);
        heartbeat = goesOn;
        goesOn.start();

        until(() -> broker().filter(it -> it.active() && it.incarnationId().equals(THIS_START))
                .isPresent());
        assertThat(broker().orElseThrow().epoch()).isGreaterThan(late);
        until(() -> goesOn.brokerEpoch() == broker().orElseThrow().epoch());
        assertThat(reasons).isEmpty();
    }

    @Test
    void knowsHowLongTheControllerHasNotHeardOfTheNode() throws Exception {
        until(() -> heartbeat.silentMs() < 20);
        heartbeat.stop();
        until(() -> heartbeat.silentMs() > 500);
    }

    @Test
    void showsANewControllerAtOnceThatTheNodeLives() {
        heartbeat.stop();
        heartbeat = new Heartbeat(
                vertx,
                vertx.getOrCreateContext(),
                controller,
                controller,
                NODE,
                Map.of(),
                heartbeat.brokerEpoch(),
                TimeUnit.HOURS.toMillis(1),
                Future::succeededFuture,
                reasons::add);
        heartbeat.start();
        until(() -> heartbeat.silentMs() > 1_000);

        controller.leadAnew();

        until(() -> heartbeat.silentMs() < 1_000);
    }

    @Test
    void stopsANodeThatWasTakenOut() {
        controller.unregister(NODE);

        until(() -> !reasons.isEmpty());
        assertThat(reasons).singleElement().asString().contains("taken out of the cluster");
        assertThat(broker()).isEmpty();
    }
}
