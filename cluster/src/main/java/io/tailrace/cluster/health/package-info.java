// SPDX-License-Identifier: Apache-2.0
/** Derives problems and events from the metadata. */
@NullMarked
package io.tailrace.cluster.health;

import org.jspecify.annotations.NullMarked;
