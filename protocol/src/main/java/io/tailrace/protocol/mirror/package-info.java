// SPDX-License-Identifier: Apache-2.0
/** How commands and the console talk to the mirror of a cluster. */
@NullMarked
package io.tailrace.protocol.mirror;

import org.jspecify.annotations.NullMarked;
