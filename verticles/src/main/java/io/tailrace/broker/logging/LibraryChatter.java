// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.tailrace.cluster.bus.StoppedException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Lowers to DEBUG the warnings and errors with which libraries report that a node has come or gone. They cannot know
 * whether that was planned; the node's own events say so. All other lines keep their level.
 *
 * <p>A logger's level cannot do this, because the same loggers also report real failures.
 */
public final class LibraryChatter extends Filter<ILoggingEvent> {

    /** The loggers of Ratis' elections and replication. Those of its storage are not among them. */
    private static final List<String> RAFT_ROLES = List.of(
            "org.apache.ratis.server.RaftServer$Division",
            "org.apache.ratis.server.impl.FollowerState",
            "org.apache.ratis.server.impl.LeaderElection");

    /** The logger of Hazelcast's joiner. */
    private static final String JOINER = "io.tailrace.broker.membership.MemberContext$";

    /**
     * Hazelcast's membership operations fail while its members have different member lists, as after a long pause.
     * Hazelcast then merges the members by itself.
     */
    private static final String MEMBER_OPERATIONS = "com.hazelcast.internal.cluster.impl.operations.";

    /** Hazelcast's partitions hold none of our data. Their migrations fail whenever a member leaves during one. */
    private static final String MEMBER_PARTITIONS = "com.hazelcast.internal.partition.";

    /**
     * Only Hazelcast's member ends, as when the target of its merge has stopped, or the others are merging. MemberKeeper
     * warns, and joins again.
     */
    private static final Pattern JOIN_FAILED = Pattern.compile("Could not join cluster\\. Shutting down now!"
            + "|Node could not join cluster\\. Before join check failed"
            + "|Reason of failure for node join: Cluster state either is locked");

    private static final Pattern MEMBER_IS_GONE = Pattern.compile(
            "com\\.hazelcast\\..*(InstanceNotActive|MemberLeft|NotMember|WrongTarget|OperationTimeout)Exception");

    private static final Pattern PEER_IS_GONE = Pattern.compile(
            "Connection reset|Connection timed out|Broken pipe|No route to host|Network is unreachable");

    /** The messages of Netty and the JDK, which have no exception type for this. */
    private static final Pattern POOL_HAS_STOPPED =
            Pattern.compile("executor terminated|\\[(Terminated|Shutting down),");

    private static final String NETTY_CANCELLATION =
            "io.netty.util.concurrent.DefaultPromise$LeanCancellationException";

    /** The top frames of a write that fails on another context, at once because its socket is closed, or later on its own context. */
    private static final Pattern FAILED_BUS_WRITE = Pattern.compile("\\S+\\.Promise\\.fail \\S+\\.Promise\\.complete "
            + "(\\S+\\$EmitResultTask\\.run|(\\S+\\.impl\\.future\\.\\S+ )+(\\S+\\.Promise\\.fail )?"
            + "\\S+\\.(OutboundConnection|DelegatingChannelPromise)\\.)");

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return isChatter(event) && !isDebugEnabled(event.getLoggerName()) ? FilterReply.DENY : FilterReply.NEUTRAL;
    }

    /** The root logger counts too, because the libraries' own loggers are set to WARN. */
    private boolean isDebugEnabled(String logger) {
        return getContext() instanceof LoggerContext loggers
                && (loggers.getLogger(Logger.ROOT_LOGGER_NAME).isDebugEnabled()
                        || loggers.getLogger(logger).isDebugEnabled());
    }

    /** Returns the level with which the event is printed. */
    static Level levelOf(ILoggingEvent event) {
        return isChatter(event) ? Level.DEBUG : event.getLevel();
    }

    private static boolean isChatter(ILoggingEvent event) {
        if (!event.getLevel().isGreaterOrEqual(Level.WARN)) {
            return false;
        }
        if (isCancelledTimer(event.getThrowableProxy())) {
            return true;
        }
        String logger = event.getLoggerName();
        if (logger.startsWith("com.hazelcast.") || logger.startsWith(JOINER)) {
            // Hazelcast only gives hints. If it cannot start, it logs an error, and MemberKeeper a warning.
            return event.getLevel().equals(Level.WARN)
                    || logger.startsWith(MEMBER_OPERATIONS)
                    || logger.startsWith(MEMBER_PARTITIONS)
                    || JOIN_FAILED
                            .matcher(String.valueOf(event.getFormattedMessage()))
                            .lookingAt()
                    || hasCause(
                            event,
                            it -> isLateTask(it)
                                    || MEMBER_IS_GONE.matcher(it.getClassName()).matches());
        }
        if (logger.startsWith("org.apache.ratis.")) {
            return event.getThrowableProxy() == null
                    ? event.getLevel().equals(Level.WARN) && RAFT_ROLES.contains(logger)
                    : hasCause(event, it -> it.getClassName().endsWith(".ServerNotReadyException"));
        }
        if (logger.startsWith("io.netty.")) {
            return hasCause(event, LibraryChatter::isLateTask);
        }
        return logger.startsWith("io.vertx.") && isChatterOfVertx(event);
    }

    private static boolean isChatterOfVertx(ILoggingEvent event) {
        String message = String.valueOf(event.getFormattedMessage());
        return switch (event.getLoggerName()) {
            // The event bus sets no exception handler on its sockets.
            case "io.vertx.core.net.impl.ConnectionBase" ->
                PEER_IS_GONE.matcher(message).find();
            // It names the silent node only by a random id.
            case "io.vertx.core.eventbus.impl.clustered.OutboundConnection" ->
                message.startsWith("No pong from server");
            // A request has reached a part of the node that is stopping. Its sender has a timeout.
            case "io.vertx.core.eventbus.impl.MessageConsumerImpl" ->
                message.startsWith("Discarding message since the consumer is not registered");
            // A response to the node's previous process has arrived before its channel exists. Vert.x reports a
            // request with an unknown codec to the sender, and does not log it.
            case "io.vertx.core.eventbus.impl.clustered.ClusteredMessage" ->
                message.startsWith("No message codec registered with name tailrace.");
            default -> hasCause(event, it -> isLateTask(it) || isFailedBusWrite(it));
        };
    }

    /**
     * Returns true for the failure that Netty gives to the timers of an event loop that stops. Any part of the node that
     * was pausing may log it. As the cause of another failure it does not count, because that one has its own meaning.
     */
    private static boolean isCancelledTimer(@Nullable IThrowableProxy failure) {
        return failure != null && failure.getClassName().equals(NETTY_CANCELLATION);
    }

    /** Returns true for a callback that was due after its thread had stopped with the node. */
    private static boolean isLateTask(IThrowableProxy failure) {
        return failure.getClassName().equals(StoppedException.class.getName())
                || (failure.getClassName().equals(RejectedExecutionException.class.getName())
                        && POOL_HAS_STOPPED
                                .matcher(String.valueOf(failure.getMessage()))
                                .find());
    }

    /**
     * Returns true for the exception that follows each failed write of the event bus in Vert.x 5.2.3. Its {@code
     * SendContext.tryFail} fails the request as it should, but returns false, and so {@code Promise.fail} throws. The
     * trace does not name that class; it only shows that one future has passed its failure straight to a promise.
     */
    private static boolean isFailedBusWrite(IThrowableProxy failure) {
        return Objects.equals(failure.getMessage(), "Promise already completed")
                && FAILED_BUS_WRITE
                        .matcher(Arrays.stream(failure.getStackTraceElementProxyArray())
                                .map(it -> it.getStackTraceElement().getClassName() + "."
                                        + it.getStackTraceElement().getMethodName())
                                .collect(Collectors.joining(" ")))
                        .lookingAt();
    }

    private static boolean hasCause(ILoggingEvent event, Predicate<IThrowableProxy> wanted) {
        for (IThrowableProxy cause = event.getThrowableProxy(); cause != null; cause = cause.getCause()) {
            if (wanted.test(cause)) {
                return true;
            }
        }
        return false;
    }
}
