// SPDX-License-Identifier: Apache-2.0
/** Delivers the records of scheduling topics when they are due. */
@NullMarked
package io.tailrace.broker.schedule;

import org.jspecify.annotations.NullMarked;
