// SPDX-License-Identifier: Apache-2.0
/** One short program for each common use of the reactive client. */
@NullMarked
package io.tailrace.examples;

import org.jspecify.annotations.NullMarked;
