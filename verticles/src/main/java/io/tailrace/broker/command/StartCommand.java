// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import ch.qos.logback.classic.Level;
import io.tailrace.broker.Broker;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigLoader;
import io.tailrace.broker.kafkatools.RunningBrokers;
import io.tailrace.broker.logging.NodeLog;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code tailrace start}: runs one node in this process until a signal or a fatal error.
 *
 * <p>SIGTERM and Ctrl-C stop it cleanly; the process then ends with the code that shells expect of a signal (143, 130).
 */
final class StartCommand {

    private static final Logger LOG = LoggerFactory.getLogger(StartCommand.class);

    private StartCommand() {}

    static CommandSpec spec() {
        return new CommandSpec(
                "start",
                "",
                "Starts a node, and serves Kafka clients until it is stopped.",
                StartCommand::run,
                ConfigOptions.FILE,
                ConfigOptions.OVERRIDE);
    }

    private static int run(Invocation call) throws InterruptedException, IOException {
        BrokerConfig config = ConfigOptions.of(call).load(call.environment());
        NodeLog.open(config.node());
        NativeLibraries.load(config).ifPresent(LOG::warn);
        for (String variable : call.environment().keySet()) {
            if (variable.startsWith("KAFKA_LOG4J_")) {
                LOG.warn("{} does nothing: set TAILRACE_LOG_LEVEL, or -Dlogback.configurationFile", variable);
            }
        }
        Broker broker = start(config);
        Thread stop = new Thread(() -> stop(broker), "stop");
        // The hook comes first, because a script may send its signal as soon as it sees the banner.
        changeHooks(() -> Runtime.getRuntime().addShutdownHook(stop));
        printBanner(config, broker);
        if (ConfigLoader.readsKafkaVariables(System.getenv())) {
            // Testcontainers and other tools wait for one of these two texts of Kafka's log.
            String started = "Transitioning from RECOVERY to RUNNING. Kafka Server started";
            if (config.node().logsJson()) {
                LOG.info(started);
            } else {
                System.out.println(started);
            }
        }
        RunningBrokers.announce();
        Throwable reason = await(broker.broken());
        LOG.error("stopping the node after a fatal error", reason);
        changeHooks(() -> Runtime.getRuntime().removeShutdownHook(stop));
        stop(broker);
        return 1;
    }

    /** Never returns if a signal is already ending the process. */
    private static void changeHooks(Runnable change) throws InterruptedException {
        try {
            change.run();
        } catch (IllegalStateException shuttingDown) {
            Thread.currentThread().join();
        }
    }

    /** Starts a node, waits until it serves, and prints the banner. */
    static Broker serve(BrokerConfig config) throws InterruptedException {
        Broker broker = start(config);
        printBanner(config, broker);
        return broker;
    }

    private static Broker start(BrokerConfig config) throws InterruptedException {
        Preflight.check(config).forEach(LOG::warn);
        JvmSummary.log();
        return started(Broker.start(config));
    }

    private static void printBanner(BrokerConfig config, Broker broker) {
        if (config.node().logsJson()) {
            LOG.info("{}", Banner.line(config, broker.ports()));
        } else {
            Banner.print(config, broker.ports(), ProcessHandle.current().pid() == 1, System.out);
        }
    }

    /**
     * Waits for the start. It suppresses blocked-thread warnings meanwhile, because class loading can take seconds on a
     * busy machine.
     */
    private static Broker started(Future<Broker> starting) throws InterruptedException {
        if (LoggerFactory.getLogger("io.vertx.core.impl.BlockedThreadChecker")
                instanceof ch.qos.logback.classic.Logger checker) {
            checker.setLevel(Level.ERROR);
            starting.onComplete(done -> checker.setLevel(null));
        }
        try {
            return starting.toCompletionStage().toCompletableFuture().get();
        } catch (ExecutionException failed) {
            LOG.debug("start failed", failed);
            throw new RefusedException(Explanation.of(failed));
        }
    }

    private static Throwable await(Future<Throwable> broken) throws InterruptedException {
        try {
            return broken.toCompletionStage().toCompletableFuture().get();
        } catch (ExecutionException failed) {
            return failed;
        }
    }

    private static void stop(Broker broker) {
        LOG.info("stopping");
        try {
            broker.stop().toCompletionStage().toCompletableFuture().get(broker.stopTimeoutMs(), TimeUnit.MILLISECONDS);
            LOG.info("stopped cleanly");
        } catch (TimeoutException slow) {
            LOG.error("not stopped after {} ms; the next start will recover what was open", broker.stopTimeoutMs());
        } catch (ExecutionException | InterruptedException failed) {
            LOG.error("not stopped cleanly", failed);
        }
    }
}
