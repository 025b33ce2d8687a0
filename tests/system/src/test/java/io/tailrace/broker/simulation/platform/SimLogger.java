// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.tailrace.log.disk.StorageException;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** Writes a node's log lines into the simulation's log. An error that reports a bug is a violation. */
final class SimLogger extends LegacyAbstractLogger {

    SimLogger(String name) {
        this.name = name;
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level, Marker marker, String pattern, Object[] arguments, Throwable cause) {
        Scheduler scheduler = Scheduler.active();
        if (scheduler.current() != null && scheduler.current().isHung()) {
            return;
        }
        String line = level + " " + name + ": " + MessageFormatter.basicArrayFormat(pattern, arguments);
        scheduler.log(cause == null ? line : line + ": " + cause);
        if (level == Level.ERROR && cause != null && !(cause instanceof StorageException)) {
            scheduler.violation(line, cause);
        }
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return null;
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return true;
    }

    @Override
    public boolean isWarnEnabled() {
        return true;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }
}
