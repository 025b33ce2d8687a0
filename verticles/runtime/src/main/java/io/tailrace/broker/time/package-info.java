// SPDX-License-Identifier: Apache-2.0
/** Aligns periodic tasks, so that an idle node wakes up less often. */
@NullMarked
package io.tailrace.broker.time;

import org.jspecify.annotations.NullMarked;
