// SPDX-License-Identifier: Apache-2.0
/**
 * Tracks the offsets of each leader epoch, so that replicas can find where their logs diverge. Start reading at
 * {@code LeaderEpochs}.
 *
 * <p>Pure and single-threaded: the shard that owns the log owns its history.
 */
@NullMarked
package io.tailrace.log.epoch;

import org.jspecify.annotations.NullMarked;
