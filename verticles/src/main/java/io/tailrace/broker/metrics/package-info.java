// SPDX-License-Identifier: Apache-2.0
/** The metrics of a node. Safe from any thread. */
@NullMarked
package io.tailrace.broker.metrics;

import org.jspecify.annotations.NullMarked;
