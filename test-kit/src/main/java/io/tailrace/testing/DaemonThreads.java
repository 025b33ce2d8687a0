// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

/** Starts threads that do not keep the JVM of a test alive. */
final class DaemonThreads {
    private DaemonThreads() {}

    static void start(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }
}
