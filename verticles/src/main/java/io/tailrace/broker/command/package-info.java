// SPDX-License-Identifier: Apache-2.0
/** The commands of the broker process itself. They run on the main thread. */
@NullMarked
package io.tailrace.broker.command;

import org.jspecify.annotations.NullMarked;
