// SPDX-License-Identifier: Apache-2.0
/** Exactly-once writes from a partition's leader to other partitions, for dead letters and schedules. */
@NullMarked
package io.tailrace.broker.outbox;

import org.jspecify.annotations.NullMarked;
