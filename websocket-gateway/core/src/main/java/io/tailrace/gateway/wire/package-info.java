// SPDX-License-Identifier: Apache-2.0
/** Parses and encodes frames and records, as JSON, binary messages and server-sent events. Start reading at {@link io.tailrace.gateway.wire.ClientFrames}. */
@NullMarked
package io.tailrace.gateway.wire;

import org.jspecify.annotations.NullMarked;
