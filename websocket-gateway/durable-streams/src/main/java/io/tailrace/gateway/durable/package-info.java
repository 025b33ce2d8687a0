// SPDX-License-Identifier: Apache-2.0
/**
 * Serves keys as streams of the Durable Streams protocol, and conditional writes.
 *
 * <p>{@link io.tailrace.gateway.durable.StreamRoutes} turns HTTP into requests, which
 * {@link io.tailrace.gateway.durable.DurableStreams} sends to the leader of the key's partition. There
 * {@code StreamMachine} and {@code WriteChecks} decide, and {@code StreamHost} reads and writes the log.
 */
@NullMarked
package io.tailrace.gateway.durable;

import org.jspecify.annotations.NullMarked;
