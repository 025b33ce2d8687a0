// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.tailrace.broker.config.NodeConfig;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Sets up the log of a process that runs one node. It does nothing if another library than Logback does the logging. */
public final class NodeLog {

    private static final String RECENT = "RECENT";

    private NodeLog() {}

    /** Chooses the format, and begins to keep recent lines. Those are also kept if the operator configures Logback. */
    public static void open(NodeConfig node) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            open(context, node);
        }
    }

    static void open(LoggerContext context, NodeConfig node) {
        if (node.logsJson()) {
            context.putProperty(LineLayout.JSON_NODE, Integer.toString(node.id()));
        }
        RecentLines recent = new RecentLines();
        recent.setName(RECENT);
        recent.setContext(context);
        recent.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(recent);
    }

    /** Returns the newest lines at INFO and above, or empty if the node is embedded in another program. */
    public static Optional<String> recentLines() {
        return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                ? recentLines(context)
                : Optional.empty();
    }

    static Optional<String> recentLines(LoggerContext context) {
        return context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(RECENT) instanceof RecentLines recent
                ? Optional.of(recent.text())
                : Optional.empty();
    }
}
