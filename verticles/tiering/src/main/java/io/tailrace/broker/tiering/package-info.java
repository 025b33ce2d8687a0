// SPDX-License-Identifier: Apache-2.0
/**
 * Tiered storage: uploads old segments, reads them back, and deletes them (docs/decisions/0058). Start reading at
 * {@link io.tailrace.broker.tiering.TieringVerticle} and {@link io.tailrace.broker.tiering.RemoteReader}.
 */
@NullMarked
package io.tailrace.broker.tiering;

import org.jspecify.annotations.NullMarked;
