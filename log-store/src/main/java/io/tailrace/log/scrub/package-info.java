// SPDX-License-Identifier: Apache-2.0
/**
 * Looks for corruption in stored records that no client reads. Start reading at {@link io.tailrace.log.scrub.LogScrub}.
 *
 * <p>A scrub may run on any one thread, because it opens its own files and shares no state with the log.
 */
@NullMarked
package io.tailrace.log.scrub;

import org.jspecify.annotations.NullMarked;
