// SPDX-License-Identifier: Apache-2.0
/** The headers and the listing of scheduled records, which nodes and clients share. */
@NullMarked
package io.tailrace.protocol.schedule;

import org.jspecify.annotations.NullMarked;
