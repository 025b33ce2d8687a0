// SPDX-License-Identifier: Apache-2.0
/** The gateway's memory budget, and the accounting of connections and their unsent bytes. */
@NullMarked
package io.tailrace.gateway.memory;

import org.jspecify.annotations.NullMarked;
