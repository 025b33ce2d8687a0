// SPDX-License-Identifier: Apache-2.0
/** Sorted stores that replicas build from their logs. A store is never the only copy of anything. */
@NullMarked
package io.tailrace.cluster.store;

import org.jspecify.annotations.NullMarked;
