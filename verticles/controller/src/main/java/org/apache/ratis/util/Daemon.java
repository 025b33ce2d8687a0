// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import io.tailrace.broker.time.ThreadShortage;
import org.jspecify.annotations.Nullable;

/**
 * Replaces Ratis' class of the same name with a thread that starts later if the system refuses it. Ratis starts threads
 * at each change of role, and a failure would leave it in a role that nothing performs.
 */
public class Daemon extends Thread {

    /** Creates the thread without starting it. */
    protected Daemon(Builder settings) {
        super(settings.group, settings.task, settings.name);
        setDaemon(true);
    }

    public static Builder newBuilder() {
        return new Builder();
    }

    @Override
    public void start() {
        ThreadShortage.start(super::start);
    }

    /** The settings of a thread. */
    public static class Builder {
        private String name = "ratis";
        private @Nullable Runnable task;
        private @Nullable ThreadGroup group;

        public Builder setName(String name) {
            this.name = name;
            return this;
        }

        public Builder setRunnable(Runnable task) {
            this.task = task;
            return this;
        }

        public Builder setThreadGroup(ThreadGroup group) {
            this.group = group;
            return this;
        }

        public Daemon build() {
            return new Daemon(this);
        }
    }
}
