// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tailrace.log.ShardLogConfig;
import java.lang.management.ManagementFactory;

/**
 * Computes how many segment and index files each shard keeps open. Together they take a quarter of the process's limit,
 * because connections need descriptors too. With too few, a producer that writes to many partitions causes a file to be
 * opened and closed for every batch.
 */
public final class OpenFileShare {

    /**
     * The upper limit of open files per shard. Beyond it, the kernel's memory for open files costs more than reopening
     * them.
     */
    private static final int MAX_FILES = 8_192;

    private static final int MIN_FILES = 16;

    private OpenFileShare() {}

    /**
     * Returns the number of files that each shard may keep open.
     *
     * @param shards the number of shards on the node, at least 1
     */
    public static int ofShard(int shards) {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : -1;
        return ofShard(limit, shards);
    }

    /** @param limit the process's limit of file descriptors; negative if it is unknown */
    static int ofShard(long limit, int shards) {
        return limit < 0 ? ShardLogConfig.DEFAULT_MAX_OPEN_FILES : Math.clamp(limit / 4 / shards, MIN_FILES, MAX_FILES);
    }
}
