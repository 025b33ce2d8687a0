// SPDX-License-Identifier: Apache-2.0
/**
 * Encodes and parses frames and records, as JSON, binary messages and server-sent events. Start reading at {@link
 * io.tailrace.gateway.wire.ClientFrames} for input, and at {@link io.tailrace.gateway.wire.BacklogDecoder} and {@link
 * io.tailrace.gateway.wire.SharedDecoder} for output.
 *
 * <p>The package has functions and single-use objects, and uses no sockets.
 */
@NullMarked
package io.tailrace.gateway.wire;

import org.jspecify.annotations.NullMarked;
