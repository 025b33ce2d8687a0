// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.support.Eventually.TIMEOUT;

import io.tailrace.broker.AnyBroker;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A broker, and a reactive client of it, for all tests of a class. Members of groups hear of changes soon. */
final class ReactiveFixture implements BeforeAllCallback, AfterAllCallback {

    private final Supplier<Vertx> maker;
    private final List<String> settings = new ArrayList<>(List.of("group.consumer.heartbeat.interval.ms", "500"));
    private Path dir;
    private AnyBroker broker;
    private Vertx vertx;
    private TailraceClient client;

    /** @param more settings of the broker, if it is started for the tests: pairs of key and value */
    ReactiveFixture(String... more) {
        this(Vertx::vertx, more);
    }

    ReactiveFixture(Supplier<Vertx> maker, String... more) {
        this.maker = maker;
        settings.addAll(List.of(more));
    }

    @Override
    public void beforeAll(ExtensionContext tests) throws Exception {
        dir = Files.createTempDirectory("reactive");
        broker = AnyBroker.start(dir, settings.toArray(new String[0]));
        vertx = maker.get();
        client = TailraceClient.create(vertx, ClientOptions.of(broker.address()));
    }

    @Override
    public void afterAll(ExtensionContext tests) throws Exception {
        if (client == null) {
            return; // the broker did not start, and the failure says why
        }
        client.close().await().atMost(TIMEOUT);
        BrokerFixture.await(vertx.close());
        broker.close();
        Utils.delete(dir.toFile());
    }

    AnyBroker broker() {
        return broker;
    }

    Vertx vertx() {
        return vertx;
    }

    TailraceClient client() {
        return client;
    }
}
