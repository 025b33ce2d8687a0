// SPDX-License-Identifier: Apache-2.0
/**
 * The gateway's access to the log: reads for lagging subscribers, the shared read at the end of a partition, and writes. Start reading at
 * {@link io.tailrace.gateway.log.Tail}.
 *
 * <p>Objects belong to the event loop that created them. Workers read files and decode records.
 */
@NullMarked
package io.tailrace.gateway.log;

import org.jspecify.annotations.NullMarked;
