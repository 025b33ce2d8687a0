// SPDX-License-Identifier: Apache-2.0
/**
 * Compares the gateway with other servers that push messages to browsers. Start reading at
 * {@link io.tailrace.bench.gateway.peers.PeerBench}.
 *
 * <p>Each server implements {@code PushServer} in one file. The workloads see only an {@code Audience}, which is a
 * running server with its subscribers. One thread runs the workloads and all subscribers, so they need no locks; only
 * publishing has another thread.
 */
@NullMarked
package io.tailrace.bench.gateway.peers;

import org.jspecify.annotations.NullMarked;
