// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps the newest lines of the log as text. It omits DEBUG, which may quote requests, and so records and passwords.
 * Thread-safe.
 */
final class RecentLines extends UnsynchronizedAppenderBase<ILoggingEvent> {

    /** About 4,000 ordinary lines. */
    static final int MAX_CHARS = 512 << 10;

    /** The limit of one event, so that it cannot displace all others. */
    static final int MAX_EVENT_CHARS = 16 << 10;

    private final LineLayout layout = new LineLayout();
    private final Deque<String> events = new ArrayDeque<>();
    private int chars;
    private long dropped;

    @Override
    public void start() {
        layout.setContext(getContext());
        layout.start();
        super.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (LibraryChatter.levelOf(event).isGreaterOrEqual(Level.INFO)) {
            String text = layout.text(event);
            add(text.length() > MAX_EVENT_CHARS ? text.substring(0, MAX_EVENT_CHARS) + " [cut]\n" : text);
        }
    }

    private synchronized void add(String event) {
        events.addLast(event);
        chars += event.length();
        while (chars > MAX_CHARS) {
            chars -= events.removeFirst().length();
            dropped++;
        }
    }

    synchronized String text() {
        return (dropped == 0 ? "" : "[" + dropped + " earlier lines are only in the node's own log]\n")
                + String.join("", events);
    }
}
