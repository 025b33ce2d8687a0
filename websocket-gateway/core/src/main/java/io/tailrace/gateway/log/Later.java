// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import java.util.concurrent.Executor;

/** Runs tasks on one event loop, after the tasks that are already queued. */
public interface Later extends Executor {

    /** Runs a task after a delay, with a precision of about a millisecond. */
    void after(long delayNs, Runnable task);
}
