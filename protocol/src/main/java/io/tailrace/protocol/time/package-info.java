// SPDX-License-Identifier: Apache-2.0
/** The clock for durations. Broker and gateway pass deadlines to each other, so they share its origin. */
@NullMarked
package io.tailrace.protocol.time;

import org.jspecify.annotations.NullMarked;
