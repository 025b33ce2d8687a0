// SPDX-License-Identifier: Apache-2.0
/** Collects the problems and events of a node, and those of the other nodes on demand. */
@NullMarked
package io.tailrace.broker.health;

import org.jspecify.annotations.NullMarked;
