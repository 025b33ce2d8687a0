// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/**
 * Rejects the {@link Append}s of a closed connection that are still queued because of back-pressure. The producer will
 * resend them anyway, so appending them would only take throughput from requests that can still be acknowledged. The
 * reply is the number of rejected appends.
 *
 * <p>Send this after the connection's last append. Otherwise a later batch could be appended without the earlier ones.
 */
public record CancelAppends(long connectionId) implements LogRequest<Integer> {}
