// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.util.ResourceLeakDetector;
import io.tailrace.broker.command.ClosingListenerFilter;
import io.tailrace.broker.logging.LibraryChatter;
import io.tailrace.broker.logging.LineLayout;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Collects the warnings and errors of one node in the test's JVM, as its process would print them. All nodes share
 * their loggers, so a line belongs to the node that has created its thread.
 */
public final class EmbeddedLog extends AppenderBase<ILoggingEvent> {

    private static final InheritableThreadLocal<String> OWNER = new InheritableThreadLocal<>();

    private final Logger root = rootLogger();
    private final String id = "node " + UUID.randomUUID();
    private final LineLayout layout = new LineLayout();
    private final StringBuilder text = new StringBuilder();
    private volatile boolean isStopping;

    /** Notes the node in each tracked buffer, because any thread may report its leak. The pom names this class to Netty. */
    public static final class LeakDetector<T> extends ResourceLeakDetector<T> {

        public LeakDetector(Class<?> type, int samplingInterval) {
            super(type, samplingInterval);
        }

        /** Netty requires this constructor too. */
        public LeakDetector(Class<?> type, int samplingInterval, long unusedMaxActive) {
            this(type, samplingInterval);
        }

        @Override
        protected Object getInitialHint(String type) {
            return OWNER.get();
        }
    }

    EmbeddedLog() {
        setName(id);
        setContext(root.getLoggerContext());
        addFilter(new ClosingListenerFilter());
        addFilter(new LibraryChatter());
        layout.setContext(getContext());
        layout.start();
        start();
        root.addAppender(this);
    }

    /** SLF4J returns substitutes while another thread initializes it, which that thread does under this lock. */
    private static Logger rootLogger() {
        synchronized (LoggerFactory.class) {
            return (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        }
    }

    /** Runs an action on behalf of the node. The threads that it creates, and theirs, belong to the node. */
    <T> T asNode(Supplier<T> action) {
        OWNER.set(id);
        try {
            return action.get();
        } finally {
            OWNER.remove();
        }
    }

    /** Ignores leaks from now on: a stopping node leaves the buffers of unfinished work to the end of its process. */
    void stopping() {
        isStopping = true;
    }

    @Override
    protected void append(ILoggingEvent event) {
        boolean isOwn = event.getLoggerName().equals(ResourceLeakDetector.class.getName())
                ? !isStopping && event.getFormattedMessage().contains(id)
                : id.equals(OWNER.get());
        if (isOwn && event.getLevel().isGreaterOrEqual(Level.WARN)) {
            text.append(layout.doLayout(event));
        }
    }

    synchronized boolean contains(String part) {
        return text.indexOf(part) >= 0;
    }

    /** Stops collecting, and returns the lines. */
    synchronized String finish() {
        root.detachAppender(this);
        return text.toString();
    }
}
