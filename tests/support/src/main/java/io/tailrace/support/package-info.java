// SPDX-License-Identifier: Apache-2.0
/** The fixtures that the tests of several modules share. */
@NullMarked
package io.tailrace.support;

import org.jspecify.annotations.NullMarked;
