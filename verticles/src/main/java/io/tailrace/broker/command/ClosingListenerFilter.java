// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops Netty's warning about a connection that arrives while its listener closes. Vert.x removes a server's event loops
 * before it closes the socket, and has no hook between the two. Netty closes that connection, which is the right result.
 */
public final class ClosingListenerFilter extends Filter<ILoggingEvent> {

    @Override
    public FilterReply decide(ILoggingEvent event) {
        IThrowableProxy cause = event.getThrowableProxy();
        if (cause == null
                || !event.getLoggerName().equals("io.netty.bootstrap.ServerBootstrap")
                || !cause.getClassName().equals(IllegalStateException.class.getName())) {
            return FilterReply.NEUTRAL;
        }
        StackTraceElementProxy[] frames = cause.getStackTraceElementProxyArray();
        return frames.length > 0
                        && frames[0].getStackTraceElement().getClassName().endsWith(".VertxEventLoopGroup")
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
