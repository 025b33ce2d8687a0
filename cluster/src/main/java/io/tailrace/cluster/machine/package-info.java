// SPDX-License-Identifier: Apache-2.0
/** The interface of all pure state machines: {@link io.tailrace.cluster.machine.Machine}. */
@NullMarked
package io.tailrace.cluster.machine;

import org.jspecify.annotations.NullMarked;
