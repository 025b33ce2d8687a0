// SPDX-License-Identifier: Apache-2.0
/**
 * Compares a cluster file with a cluster, without any I/O. An object of any kind is a name with fields, so that one {@link
 * io.tailrace.cli.plan.Planner} decides about ownership and removal for all of them.
 */
@NullMarked
package io.tailrace.cli.plan;

import org.jspecify.annotations.NullMarked;
