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

    /** Returns true if the log still accepts appends. */
    public boolean isRetriable() {
        return cause.kind() == StorageException.Kind.NO_SPACE;
    }
}
