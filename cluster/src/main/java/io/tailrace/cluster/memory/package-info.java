// SPDX-License-Identifier: Apache-2.0
/** Divides the heap of a node between its uses. */
@NullMarked
package io.tailrace.cluster.memory;

import org.jspecify.annotations.NullMarked;
