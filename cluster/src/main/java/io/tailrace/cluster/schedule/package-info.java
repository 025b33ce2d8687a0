// SPDX-License-Identifier: Apache-2.0
/** The records that wait in a scheduling topic, and the decisions about their delivery. */
@NullMarked
package io.tailrace.cluster.schedule;

import org.jspecify.annotations.NullMarked;
