// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.io.IOException;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Replaces Ratis' class of the same name with one that monitors nothing.
 *
 * <p>Ratis polls all garbage collectors three times a second, to make a leader step down after a long pause; no setting
 * turns that off. It is not needed for safety: a replaced leader cannot commit, and learns of its successor from the
 * first voter that it contacts. This class takes effect because its module precedes Ratis on the class path; Ratis'
 * class would only cost more CPU.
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
