// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.nio.channels.FileChannel;

/**
 * Loads pages that a shard is about to read into the page cache, so that neither the shard nor a socket waits for the disk.
 *
 * <p>The shard creates it, and any one thread runs it. It decides nothing: if the log changes meanwhile, it loads the wrong
 * pages, and the read is still correct.
 */
public interface Prefetch {

    /** Starts reading exactly a range. The kernel would otherwise read megabytes ahead, and syncs would queue behind them. */
    @FunctionalInterface
    interface Advice {
        void willNeed(FileChannel file, long position, long bytes);
    }

    /** Loads up to {@code stepBytes}, and returns true if more remains. Blocking. */
    boolean step(int stepBytes, Advice advice);

    /** Releases the files. Call this once, from any thread. */
    void release();
}
