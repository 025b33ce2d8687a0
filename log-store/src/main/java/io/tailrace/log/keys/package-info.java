// SPDX-License-Identifier: Apache-2.0
/** The index of keys: finds the offsets of a key or key prefix in one partition. Start at {@link io.tailrace.log.keys.KeyIndex}. */
@NullMarked
package io.tailrace.log.keys;

import org.jspecify.annotations.NullMarked;
