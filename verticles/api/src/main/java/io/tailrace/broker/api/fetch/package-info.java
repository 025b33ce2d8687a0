// SPDX-License-Identifier: Apache-2.0
/**
 * Reading records and looking up offsets. Start reading at {@link io.tailrace.broker.api.fetch.FetchApi}.
 *
 * <p>Any thread may use {@link io.tailrace.broker.api.fetch.FetchSessions} (KIP-227). All other state belongs to the
 * event loop of one request.
 */
@NullMarked
package io.tailrace.broker.api.fetch;

import org.jspecify.annotations.NullMarked;
