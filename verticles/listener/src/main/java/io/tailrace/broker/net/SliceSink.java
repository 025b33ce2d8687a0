// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Receives the parts of {@link SlicedRecords} in the order in which they are sent. Nothing is copied: the records still
 * own each part, which must not change until {@link SlicedRecords#release()}.
 */
public interface SliceSink {

    /** Adds the remaining bytes of {@code part} without changing its position. Direct memory is sent without a copy. */
    void bytes(ByteBuffer part);

    /**
     * Adds a range of a file, which is sent by sendfile where possible. The listener never closes the file. If the file
     * is too short, the connection closes, because the frame's length has already been sent.
     */
    void file(FileChannel file, long position, long count);
}
