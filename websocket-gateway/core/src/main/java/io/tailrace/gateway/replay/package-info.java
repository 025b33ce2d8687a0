// SPDX-License-Identifier: Apache-2.0
/** Reads for the subscribers that are behind the end of a partition. Start reading at {@link io.tailrace.gateway.replay.Replays}. */
@NullMarked
package io.tailrace.gateway.replay;

import org.jspecify.annotations.NullMarked;
