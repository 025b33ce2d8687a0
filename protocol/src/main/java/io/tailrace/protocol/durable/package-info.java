// SPDX-License-Identifier: Apache-2.0
/** The requests for durable streams and conditional writes, as nodes and the Java client exchange them. */
@NullMarked
package io.tailrace.protocol.durable;

import org.jspecify.annotations.NullMarked;
