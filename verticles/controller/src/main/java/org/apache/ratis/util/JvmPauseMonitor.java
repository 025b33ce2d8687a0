// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.io.IOException;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Replaces Ratis' class of the same name with one that monitors nothing.
 *
 * <p>Ratis polls all garbage collectors three times a second, to make a leader step down after a long pause; no setting
 * turns that off. Such a leader learns of its successor from the first voter that it contacts, and commits nothing
 * until then. This module comes before Ratis on every class path; otherwise an idle node would only be busier.
 */
public final class JvmPauseMonitor {

    private JvmPauseMonitor() {}

    /** Returns a builder with the methods that Ratis calls. */
    public static Builder newBuilder() {
        return new Builder();
    }

    /** Does nothing. */
    public void start() {}

    /** Does nothing. */
    public void stop() {}

    /** Ignores all settings. */
    public static final class Builder {

        private Builder() {}

        /** Ignores the thread name. */
        public Builder setName(Object name) {
            return this;
        }

        /** Ignores the threshold. */
        public Builder setSleepDeviationThreshold(TimeDuration threshold) {
            return this;
        }

        /** The handler is never called. */
        public Builder setHandler(CheckedConsumer<TimeDuration, IOException> handler) {
            return this;
        }

        /** Returns a monitor that does nothing. */
        public JvmPauseMonitor build() {
            return new JvmPauseMonitor();
        }
    }
}
