// SPDX-License-Identifier: Apache-2.0
/**
 * Tiered storage: uploads old segments, reads them back, and deletes them (docs/decisions/0058). Start reading at
 * {@link io.tailrace.broker.tiered.TieringVerticle} and {@link io.tailrace.broker.tiered.RemoteReader}.
 */
@NullMarked
package io.tailrace.broker.tiered;

import org.jspecify.annotations.NullMarked;
