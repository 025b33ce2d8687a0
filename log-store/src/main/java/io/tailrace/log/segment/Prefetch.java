// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

/**
 * Loads pages that a shard is about to read into the page cache, so that neither the shard nor a socket waits for the disk.
 *
 * <p>The shard creates it, and any one thread runs it. It decides nothing: if the log changes meanwhile, it loads the wrong
 * pages, and the read is still correct.
 */
public interface Prefetch {

    /** Loads up to {@code stepBytes}, and returns true if more remains. Blocking. */
    boolean step(int stepBytes);

    /** Releases the files. Call this once, from any thread. */
    void release();
}
