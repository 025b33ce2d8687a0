// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/**
 * Rejects the {@link Append}s of a closed connection that still wait for back-pressure. Their producer sends them
 * again, so they would only take throughput from requests that can still be acknowledged. The reply is their number.
 *
 * <p>It must follow the connection's last append. Otherwise a later batch could be appended without the earlier ones.
 */
public record CancelAppends(long connectionId) implements LogRequest<Integer> {}
