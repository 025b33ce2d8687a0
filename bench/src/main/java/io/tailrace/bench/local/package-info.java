// SPDX-License-Identifier: Apache-2.0
/**
 * Starts local brokers with empty storage for the bench, and removes them afterwards. Start reading at
 * {@link io.tailrace.bench.local.OwnBrokers}.
 */
@NullMarked
package io.tailrace.bench.local;

import org.jspecify.annotations.NullMarked;
