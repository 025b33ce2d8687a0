// SPDX-License-Identifier: Apache-2.0
/** The problems and events of a cluster, as nodes report them and as commands and the console combine them. */
@NullMarked
package io.tailrace.protocol.health;

import org.jspecify.annotations.NullMarked;
