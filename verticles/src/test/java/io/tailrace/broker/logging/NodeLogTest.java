// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import com.hazelcast.core.HazelcastInstanceNotActiveException;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.time.Workers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.eventbus.impl.SendContext;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Logs through the configuration that nodes use. */
final class NodeLogTest {

    private static final String DIVISION = "org.apache.ratis.server.RaftServer$Division";
    private static final String CONTEXT = "io.vertx.core.impl.ContextImpl";
    private static final String CONNECTION = "io.vertx.core.net.impl.ConnectionBase";

    private final LoggerContext context = new LoggerContext();
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final Logger own = context.getLogger("io.tailrace.broker.Example");

    @BeforeEach
    void configure() throws JoranException {
        context.setMDCAdapter(new LogbackMDCAdapter());
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(NodeLog.class.getResource("/logback.xml"));
        root().setLevel(Level.INFO);
        ((OutputStreamAppender<ILoggingEvent>) root().getAppender("STDOUT")).setOutputStream(out);
    }

    @AfterEach
    void stop() {
        context.stop();
    }

    private Logger root() {
        return context.getLogger(Logger.ROOT_LOGGER_NAME);
    }

    private void open(String format) {
        NodeLog.open(
                context,
                BrokerConfig.of(Map.of("node.id", "7", "log.format", format)).node());
    }

    private List<String> lines() {
        return out.toString(UTF_8).lines().toList();
    }

    @Test
    void aMessageIsOneLineOfText() {
        open("text");
        own.warn("client {}", "a\r\nforged line", new IOException("cause"));

        assertThat(lines().getFirst())
                .matches("\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{3}\\S+ WARN  Example {18}client a \\| forged line");
        assertThat(lines().get(1)).isEqualTo("java.io.IOException: cause");
        assertThat(lines()).hasSize(22);
    }

    @Test
    void anEventIsOneJsonObjectOnOneLine() {
        open("json");
        String message = "a \"client\"\n\\ \u0001 ü";
        own.info("{}", message);
        own.error("failed", new IOException("outer", new IOException("inner")));

        assertThat(lines()).hasSize(2);
        JsonObject first = new JsonObject(lines().getFirst());
        assertThat(OffsetDateTime.parse((String) first.remove("timestamp")).getYear())
                .isPositive();
        assertThat(first)
                .isEqualTo(JsonObject.of(
                        "level",
                        "INFO",
                        "node",
                        7,
                        "logger",
                        own.getName(),
                        "thread",
                        Thread.currentThread().getName(),
                        "message",
                        message));
        assertThat(new JsonObject(lines().getLast()).getString("stack_trace"))
                .startsWith("java.io.IOException: outer")
                .contains("Caused by: java.io.IOException: inner");
    }

    @Test
    void aMemberThatLeavesHazelcastCausesNoError() {
        open("text");
        context.getLogger("com.hazelcast.internal.partition.InternalPartitionService")
                .error("Failed to fetch partition table");
        context.getLogger("com.hazelcast.spi.impl.proxyservice.impl.operations.PostJoinProxyOperation")
                .error("Cannot create proxy", new HazelcastInstanceNotActiveException());
        context.getLogger("com.hazelcast.instance.impl.Node").error("Could not join cluster. Shutting down now!");
        context.getLogger("com.hazelcast.security")
                .error("Node could not join cluster. Before join check failed node is going to shutdown now!");
        context.getLogger("com.hazelcast.security")
                .error(
                        "Reason of failure for node join: Cluster state either is locked or doesn't allow new members to join");

        assertThat(lines()).isEmpty();
    }

    @Test
    void aTaskForAStoppedPoolIsOmittedOnlyIfALibraryReportsIt() {
        open("json");
        ExecutorService pool = Workers.fixed(1, Thread.ofPlatform().factory());
        pool.close();
        Vertx vertx = Vertx.vertx();
        Executor eventLoop = ((ContextInternal) vertx.getOrCreateContext()).nettyEventLoop();
        var gateway = new io.tailrace.gateway.log.Workers(vertx.createSharedWorkerExecutor("gateway"));
        gateway.close().await();
        Throwable ofGateway = gateway.executeBlocking(() -> 1).cause();
        vertx.close().await();

        for (Throwable late : List.of(
                catchThrowable(() -> pool.execute(() -> {})),
                catchThrowable(() -> eventLoop.execute(() -> {})),
                ofGateway)) {
            context.getLogger(CONTEXT).error("Unhandled exception", late);
            context.getLogger("io.netty.util.concurrent.DefaultPromise.rejectedExecution")
                    .error("Failed to submit", late);
            own.error("write failed", late);
        }

        assertThat(lines()).hasSize(3).allMatch(line -> line.contains("write failed"));
    }

    @Test
    void aResponseToTheNodesPreviousProcessCausesNoError() {
        open("json");
        Logger bus = context.getLogger("io.vertx.core.eventbus.impl.clustered.ClusteredMessage");
        bus.error("No message codec registered with name tailrace.reads");
        bus.error("No message codec registered with name tailrace.controller");
        bus.error("Invalid wire protocol version 3 should be <= 2");

        assertThat(lines()).singleElement().asString().contains("ERROR", "Invalid wire protocol");
    }

    private void logChatter() {
        ExecutorService stopped = Executors.newFixedThreadPool(1);
        stopped.close();
        context.getLogger("com.hazelcast.internal.cluster.impl.MembershipManager")
                .warn("Member is suspected to be dead");
        context.getLogger("io.tailrace.broker.membership.MemberContext$1").warn("is merging");
        context.getLogger("io.tailrace.broker.membership.MemberContext$1").info("is added to the blacklist");
        context.getLogger("com.hazelcast.internal.cluster.impl.operations.FetchMembersViewOp")
                .error("claims mastership", new IllegalArgumentException());
        context.getLogger("io.vertx.core.eventbus.impl.clustered.OutboundConnection")
                .warn("No pong from server 9129efb0 - will consider it dead");
        context.getLogger(DIVISION).warn("Lost leadership on term: 1");
        context.getLogger(DIVISION).error("Failed appendEntries", new ServerNotReadyException("CLOSING"));
        context.getLogger(CONNECTION).error("recvAddress(..) failed with error(-104): Connection reset by peer");
        context.getLogger(CONTEXT).error("Unhandled exception", catchThrowable(() -> stopped.execute(() -> {})));
    }

    @Test
    void theLibrariesReportsOfAStoppedNodeAppearOnlyAtDebug() {
        open("json");
        logChatter();
        assertThat(lines()).isEmpty();

        root().setLevel(Level.DEBUG);
        logChatter();
        assertThat(lines()).hasSize(8).allMatch(line -> line.contains("\"level\":\"DEBUG\""));
        assertThat(NodeLog.recentLines(context)).contains("");
    }

    @Test
    void theLibrariesRealFailuresKeepTheirLevel() {
        open("json");
        Promise<Void> completed = Promise.promise();
        completed.complete();
        context.getLogger("com.hazelcast.instance.AddressPicker").error("cannot start", new BindException("in use"));
        context.getLogger("org.apache.ratis.server.raftlog.segmented.LogSegment")
                .warn("Segment file is corrupted");
        context.getLogger(DIVISION).warn("Failed to close", new IOException("No space left on device"));
        context.getLogger(DIVISION).error("Failed");
        context.getLogger(CONNECTION).error("SSLHandshakeException");
        context.getLogger(CONTEXT).error("Unhandled exception", catchThrowable(() -> completed.fail("twice")));
        context.getLogger(CONTEXT).error("Unhandled exception", new RejectedExecutionException("queue full"));

        assertThat(lines())
                .extracting(line -> new JsonObject(line).getString("level"))
                .containsExactly("ERROR", "WARN", "WARN", "ERROR", "ERROR", "ERROR", "ERROR");
    }

    @Test
    void aTimerThatEndsWithItsEventLoopIsNoErrorOfThePartThatWaited() {
        open("json");
        Vertx vertx = Vertx.vertx();
        Future<Void> pause = vertx.timer(1, TimeUnit.DAYS);
        vertx.close().await();

        own.error("a round failed", pause.cause());
        own.error("not stopped cleanly", new ExecutionException(pause.cause()));
        own.error("cancelled by something else", new CancellationException());

        assertThat(lines())
                .extracting(line -> new JsonObject(line).getString("message"))
                .containsExactly("not stopped cleanly", "cancelled by something else");
    }

    /** When a later Vert.x throws nothing here, the rule in {@link LibraryChatter} can go. */
    @Test
    void theExceptionThatVertxThrowsAfterAFailedWriteOfTheBusIsOmitted() throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            CompletableFuture<Throwable> thrown = new CompletableFuture<>();
            vertx.exceptionHandler(thrown::complete);

            Promise<Void> write = ((ContextInternal) vertx.getOrCreateContext()).promise();
            write.future().onComplete(newSend(vertx));
            write.fail(new IOException("Broken pipe"));

            context.getLogger(CONTEXT).error("Unhandled exception", thrown.get(60, TimeUnit.SECONDS));
            assertThat(lines()).isEmpty();
        } finally {
            vertx.close().await();
        }
    }

    @Test
    void aQueuedWriteOfTheBusThatFailsOnItsOwnContextIsOmitted() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            CompletableFuture<Throwable> thrown = new CompletableFuture<>();
            vertx.exceptionHandler(thrown::complete);
            SendContext<?> send = newSend(vertx);
            NetClient client = vertx.createNetClient();
            client.connect(peer.getLocalPort(), "127.0.0.1").onSuccess(socket -> {
                socket.write(Buffer.buffer(new byte[16 << 20])).onComplete(send); // the peer reads nothing
                Object unused =
                        ((NetSocketInternal) socket).channelHandlerContext().close();
            });

            context.getLogger(CONTEXT).error("Unhandled exception", thrown.get(60, TimeUnit.SECONDS));

            assertThat(lines()).isEmpty();
            client.close().await();
        } finally {
            vertx.close().await();
        }
    }

    private static SendContext<?> newSend(Vertx vertx) throws ReflectiveOperationException {
        EventBusImpl bus = (EventBusImpl) vertx.eventBus();
        Method create = EventBusImpl.class.getDeclaredMethod(
                "newSendContext",
                MessageImpl.class,
                DeliveryOptions.class,
                Class.forName("io.vertx.core.eventbus.impl.ReplyHandler"));
        create.setAccessible(true);
        Object message = bus.createMessage(true, true, "address", null, "body", null);
        return (SendContext<?>) create.invoke(bus, message, new DeliveryOptions(), null);
    }

    @Test
    void anImmediateFailureOfAWriteIsOmittedOnlyIfTheBusHasWritten() {
        open("json");
        for (String writer : List.of("io.vertx.core.eventbus.impl.clustered.OutboundConnection", "another.Writer")) {
            Throwable thrown = new IllegalStateException("Promise already completed");
            thrown.setStackTrace(new StackTraceElement[] {
                new StackTraceElement("io.vertx.core.Promise", "fail", null, -1),
                new StackTraceElement("io.vertx.core.Promise", "complete", null, -1),
                new StackTraceElement("io.vertx.core.impl.future.FutureBase", "emitResult", null, -1),
                new StackTraceElement("io.vertx.core.impl.future.FutureBase", "onComplete", null, -1),
                new StackTraceElement(writer, "writeMessage", null, -1)
            });
            context.getLogger(CONTEXT).error("Unhandled exception", thrown);
        }

        assertThat(lines()).singleElement().asString().contains("another.Writer");
    }

    @Test
    void recentLinesAreBoundedAndOmitDebug() {
        open("json");
        root().setLevel(Level.DEBUG);
        for (int i = 0; i < 100; i++) {
            own.info("line {} {}", i, "x".repeat(2 * RecentLines.MAX_EVENT_CHARS));
        }
        own.debug("a request");
        own.warn("the last line");

        assertThat(NodeLog.recentLines(context).orElseThrow())
                .hasSizeLessThan(RecentLines.MAX_CHARS + 100)
                .startsWith("[69 earlier lines")
                .contains("line 99 ", "WARN  Example")
                .doesNotContain("line 68 ", "a request");
    }
}
