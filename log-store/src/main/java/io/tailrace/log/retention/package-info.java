// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which segments of a log have expired. Start reading at {@code RetentionPolicy}.
 *
 * <p>It contains only pure functions.
 */
@NullMarked
package io.tailrace.log.retention;

import org.jspecify.annotations.NullMarked;
