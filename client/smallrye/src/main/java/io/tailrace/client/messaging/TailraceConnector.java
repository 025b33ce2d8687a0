// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.common.annotation.Identifier;
import io.smallrye.reactive.messaging.connector.InboundConnector;
import io.smallrye.reactive.messaging.connector.OutboundConnector;
import io.smallrye.reactive.messaging.health.HealthReport;
import io.smallrye.reactive.messaging.health.HealthReporter;
import io.smallrye.reactive.messaging.kafka.DeserializationFailureHandler;
import io.smallrye.reactive.messaging.kafka.transactions.KafkaTransactions;
import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.context.BeforeDestroyed;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Reception;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Inject;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow.Publisher;
import java.util.concurrent.Flow.Subscriber;
import java.util.concurrent.ForkJoinPool;
import org.eclipse.microprofile.config.Config;
import org.eclipse.microprofile.reactive.messaging.Message;
import org.eclipse.microprofile.reactive.messaging.spi.Connector;
import org.jspecify.annotations.Nullable;

/** The connector {@code tailrace}. Its channels take the settings of the connector {@code smallrye-kafka}. */
@ApplicationScoped
@Connector(TailraceConnector.NAME)
public class TailraceConnector implements InboundConnector, OutboundConnector, HealthReporter {

    public static final String NAME = "tailrace";

    private record ReadinessSource(TailraceClient client, @Nullable IncomingChannel incoming) {}

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Map<ClientOptions, TailraceClient> clients = new ConcurrentHashMap<>();
    private final Map<String, IncomingChannel> incoming = new ConcurrentHashMap<>();
    private final Map<String, OutgoingChannel> outgoing = new ConcurrentHashMap<>();
    private final Map<String, ReadinessSource> readiness = new ConcurrentHashMap<>();

    /** The result of each client's last health check. */
    private final Map<TailraceClient, ClientHealth> health = new ConcurrentHashMap<>();

    private ChannelDeserializer.Handlers handlers = identifier -> Optional.empty();

    /** Null until the container has injected it. */
    private @Nullable Vertx vertx;

    /** Used by CDI containers. */
    public TailraceConnector() {}

    /** Creates a connector for an application without a container. */
    public TailraceConnector(Vertx vertx) {
        this.vertx = vertx;
    }

    /** Uses the application's Vert.x instance, or creates one if there is none. */
    @Inject
    void use(Instance<Vertx> applications) {
        vertx = applications.isResolvable()
                ? applications.get()
                : Vertx.vertx(new VertxOptions().setUseDaemonThread(true));
    }

    @Inject
    @SuppressWarnings("unchecked") // a handler returns the key or value type of the channel that names it
    void useHandlers(@Any Instance<DeserializationFailureHandler<?>> beans) {
        handlers = identifier -> beans.select(Identifier.Literal.of(identifier)).stream()
                .findFirst()
                .map(handler -> (DeserializationFailureHandler<Object>) handler);
    }

    /**
     * Sets the beans that {@code key-deserialization-failure-handler} and {@code value-deserialization-failure-handler}
     * name, for an application without a container. Call it before creating channels.
     */
    @SuppressWarnings("unchecked") // a handler returns the key or value type of the channel that names it
    public void setFailureHandlers(Map<String, DeserializationFailureHandler<?>> byIdentifier) {
        handlers =
                identifier -> Optional.ofNullable((DeserializationFailureHandler<Object>) byIdentifier.get(identifier));
    }

    @Override
    public Publisher<? extends Message<?>> getPublisher(Config config) {
        Channel channel = new Channel(config);
        IncomingChannel messages = new IncomingChannel(channel, client(channel), vertx(), handlers);
        incoming.put(channel.name(), messages);
        watch(channel, messages);
        return messages.messages();
    }

    @Override
    public Subscriber<? extends Message<?>> getSubscriber(Config config) {
        Channel channel = new Channel(config);
        OutgoingChannel records = new OutgoingChannel(channel, client(channel));
        outgoing.put(channel.name(), records);
        watch(channel, null);
        return records;
    }

    /**
     * Returns the transactions of an outgoing channel, for programs without a container. Applications in a container inject them with {@code @Channel}.
     *
     * @throws IllegalArgumentException if {@link #getSubscriber} has not created this channel
     */
    public <T> KafkaTransactions<T> transactions(String channel) {
        OutgoingChannel records = outgoing.get(channel);
        if (records == null) {
            throw new IllegalArgumentException("connector " + NAME + " has no outgoing channel " + channel);
        }
        return new ChannelTransactions<>(records);
    }

    boolean hasOutgoing(String channel) {
        return outgoing.containsKey(channel);
    }

    private void watch(Channel channel, @Nullable IncomingChannel messages) {
        if (channel.reportsReadiness()) {
            readiness.put(channel.name(), new ReadinessSource(client(channel), messages));
        }
    }

    /** Channels with the same cluster and client settings share a client. */
    private TailraceClient client(Channel channel) {
        return clients.computeIfAbsent(
                channel.properties().options(), options -> TailraceClient.create(vertx(), options));
    }

    private Vertx vertx() {
        if (vertx == null) {
            throw new IllegalStateException("the connector has no Vertx");
        }
        return vertx;
    }

    /** Reports an incoming channel as down once a failure has stopped it. */
    @Override
    public HealthReport getLiveness() {
        HealthReport.HealthReportBuilder report = HealthReport.builder();
        incoming.forEach((name, channel) -> channel.failure()
                .ifPresentOrElse(cause -> report.add(name, false, cause), () -> report.add(name, true)));
        return report.build();
    }

    /**
     * A channel is down while its brokers do not respond, or after it has failed. The check waits up to three seconds. On an event loop it
     * cannot wait, and reports the result of the previous check.
     */
    @Override
    public HealthReport getReadiness() {
        // Subscribe on another thread. A result is delivered on the context that subscribed, and this one is blocked by
        // join() below.
        CompletableFuture<?>[] checks = readiness.values().stream()
                .map(ReadinessSource::client)
                .distinct()
                .map(client -> client.health()
                        .runSubscriptionOn(ForkJoinPool.commonPool())
                        .invoke(result -> health.put(client, result))
                        .subscribeAsCompletionStage())
                .toArray(CompletableFuture<?>[]::new);
        if (!Context.isOnEventLoopThread()) {
            CompletableFuture.allOf(checks).join();
        }
        HealthReport.HealthReportBuilder report = HealthReport.builder();
        readiness.forEach((name, source) ->
                problem(source).ifPresentOrElse(cause -> report.add(name, false, cause), () -> report.add(name, true)));
        return report.build();
    }

    private Optional<String> problem(ReadinessSource source) {
        ClientHealth last = health.get(source.client());
        return Optional.ofNullable(source.incoming())
                .flatMap(IncomingChannel::failure)
                .or(() -> last == null
                        ? Optional.of("no broker has responded yet")
                        : last.trouble().filter(any -> !last.isReachable() || lacksLeader(last)));
    }

    private static boolean lacksLeader(ClientHealth health) {
        return health.reading().stream().anyMatch(partition -> partition.lag() < 0);
    }

    /** Closes the connector when the application stops. */
    void end(
            @Observes(notifyObserver = Reception.IF_EXISTS) @BeforeDestroyed(ApplicationScoped.class)
                    Object application) {
        close();
    }

    /**
     * Waits for the messages that are being processed, commits, and leaves the groups. It blocks, so do not call it on
     * an event loop.
     */
    public void close() {
        clients.values().forEach(client -> client.close(CLOSE_TIMEOUT).await().indefinitely());
        clients.clear();
    }
}
