// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.io.IOException;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Stands in the place of Ratis' class of this name, and monitors nothing.
 *
 * <p>Ratis polls all garbage collectors three times a second, to make a leader step down after a long pause; no setting turns
 * that off. Such a leader learns of its successor from the first voter that it contacts, and commits nothing until then. This
 * module comes before Ratis on every class path; otherwise an idle node would only be busier.
 */
public final class JvmPauseMonitor {

    private JvmPauseMonitor() {}

    /** Begins to describe a monitor, as Ratis does. */
    public static Builder newBuilder() {
        return new Builder();
    }

    /** Does nothing. */
    public void start() {}

    /** Does nothing. */
    public void stop() {}

    /** Takes what Ratis says, and needs none of it. */
    public static final class Builder {

        private Builder() {}

        /** Of the thread that there is not. */
        public Builder setName(Object name) {
            return this;
        }

        /** How long a pause is to be. */
        public Builder setSleepDeviationThreshold(TimeDuration threshold) {
            return this;
        }

        /** The handler is never called. */
        public Builder setHandler(CheckedConsumer<TimeDuration, IOException> handler) {
            return this;
        }

        /** A monitor that does nothing. */
        public JvmPauseMonitor build() {
            return new JvmPauseMonitor();
        }
    }
}
