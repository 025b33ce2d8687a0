// SPDX-License-Identifier: Apache-2.0
/** Checks the project's conventions: dependencies between packages, pure code, names and links. */
@NullMarked
package io.tailrace.broker.conventions;

import org.jspecify.annotations.NullMarked;
