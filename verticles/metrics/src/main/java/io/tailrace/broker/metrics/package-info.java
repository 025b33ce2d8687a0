// SPDX-License-Identifier: Apache-2.0
/** The metrics of a node. Thread-safe unless a class says otherwise. */
@NullMarked
package io.tailrace.broker.metrics;

import org.jspecify.annotations.NullMarked;
