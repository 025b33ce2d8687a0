// SPDX-License-Identifier: Apache-2.0
/** The options of {@code tailrace bench features} and {@code tailrace bench gateway}, which only a checkout has. */
@NullMarked
package io.tailrace.cli.bench.checkout;

import org.jspecify.annotations.NullMarked;
