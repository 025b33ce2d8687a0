// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import org.apache.kafka.common.TopicPartition;

/**
 * A failure to write, sync or recover a log.
 *
 * @param cause with {@link StorageException.Kind#NO_SPACE} the log stays online and producers may retry; otherwise the
 *     log is offline
 */
public record LogFailure(TopicPartition partition, StorageException cause) {

    /** Returns true if the disk was merely full, so that the log is still online and the append can be retried. */
    public boolean isRetriable() {
        return cause.kind() == StorageException.Kind.NO_SPACE;
    }
}
