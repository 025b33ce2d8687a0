// SPDX-License-Identifier: Apache-2.0
/** The protocol by which commands and the console control the mirror of a cluster. */
@NullMarked
package io.tailrace.protocol.mirror;

import org.jspecify.annotations.NullMarked;
