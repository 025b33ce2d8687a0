// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Collects the events of some loggers and their descendants until it is closed. Thread-safe. */
public final class LogLines implements AutoCloseable {

    private final List<Logger> loggers;
    private final Queue<ILoggingEvent> events = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing(); // the message and the thread's name are computed lazily
            events.add(event);
        }
    };
    private boolean changedLevel;

    public LogLines(String... names) {
        loggers = Stream.of(names)
                .map(name -> (Logger) LoggerFactory.getLogger(name))
                .toList();
        appender.start();
        loggers.forEach(logger -> logger.addAppender(appender));
    }

    /** Enables INFO until this is closed. Tests log only warnings and errors by default. */
    public LogLines withInfo() {
        changedLevel = true;
        loggers.forEach(logger -> logger.setLevel(Level.INFO));
        return this;
    }

    /** Returns the events so far. */
    public List<ILoggingEvent> events() {
        return List.copyOf(events);
    }

    /** Returns the formatted messages so far. */
    public List<String> messages() {
        return events.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Override
    public void close() {
        for (Logger logger : loggers) {
            logger.detachAppender(appender);
            if (changedLevel) {
                logger.setLevel(null);
            }
        }
    }
}
