// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.nio.channels.FileChannel;

/**
 * Loads pages that a shard is about to read into the page cache, so that neither the shard nor a socket waits for the
 * disk.
 *
 * <p>The shard creates it, and one other thread runs it. It is only an optimization: if the log changes meanwhile, the
 * wrong pages are loaded, but the read is still correct.
 */
public interface Prefetch {

    /**
     * Tells the kernel to read exactly this range of a file, as with POSIX_FADV_WILLNEED. Without that advice it would
     * read megabytes ahead, and syncs would queue behind those reads.
     */
    @FunctionalInterface
    interface Advice {
        void willNeed(FileChannel file, long position, long bytes);
    }

    /** Loads up to {@code stepBytes} into the page cache, and returns true if more remains. It blocks on the disk. */
    boolean step(int stepBytes, Advice advice);

    /** Releases the files. Call this once, from any thread. */
    void release();
}
