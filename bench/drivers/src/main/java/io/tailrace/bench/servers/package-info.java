// SPDX-License-Identifier: Apache-2.0
/** Starts the servers of {@code bench features} and {@code bench gateway}, and waits for their views. */
@NullMarked
package io.tailrace.bench.servers;

import org.jspecify.annotations.NullMarked;
