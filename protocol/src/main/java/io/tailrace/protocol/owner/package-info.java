// SPDX-License-Identifier: Apache-2.0
/** The owners of the objects that cluster files declare, and the requests for them. */
@NullMarked
package io.tailrace.protocol.owner;

import org.jspecify.annotations.NullMarked;
