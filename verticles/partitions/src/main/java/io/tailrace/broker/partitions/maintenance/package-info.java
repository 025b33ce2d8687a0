// SPDX-License-Identifier: Apache-2.0
/** Compaction and the scrub. Each has its own thread, and reaches the shards through the event bus. */
@NullMarked
package io.tailrace.broker.partitions.maintenance;

import org.jspecify.annotations.NullMarked;
