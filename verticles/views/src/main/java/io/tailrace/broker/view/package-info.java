// SPDX-License-Identifier: Apache-2.0
/** Derives the views that this node leads. {@code Deriver} decides, and {@code ViewHost} acts. */
@NullMarked
package io.tailrace.broker.view;

import org.jspecify.annotations.NullMarked;
