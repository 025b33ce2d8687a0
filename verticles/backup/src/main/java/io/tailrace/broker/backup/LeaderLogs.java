// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.bus.Read;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;

/** Blocking reads of the logs that a node leads. */
interface LeaderLogs {

    /**
     * @param error OFFSET_OUT_OF_RANGE also if the log has diverged from the requested epoch and offset
     * @param batches whole batches, including those beyond the high watermark; valid until the next read
     */
    record Fetched(Errors error, ByteBuffer batches, long highWatermark) {}

    /** Reads about a megabyte. */
    Fetched read(Read.Part part) throws IOException;
}
