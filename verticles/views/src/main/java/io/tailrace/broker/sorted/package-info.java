// SPDX-License-Identifier: Apache-2.0
/** Keeps a sorted store beside each replica that needs one. Start at {@code NodeStores}. */
@NullMarked
package io.tailrace.broker.sorted;

import org.jspecify.annotations.NullMarked;
