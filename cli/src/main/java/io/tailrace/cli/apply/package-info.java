// SPDX-License-Identifier: Apache-2.0
/** Reads the objects of a cluster for a plan, and carries the plan out. */
@NullMarked
package io.tailrace.cli.apply;

import org.jspecify.annotations.NullMarked;
