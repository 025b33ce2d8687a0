// SPDX-License-Identifier: Apache-2.0
/** The services that all connections of one event loop share. Start reading at {@link io.tailrace.gateway.loop.LoopDependencies}. */
@NullMarked
package io.tailrace.gateway.loop;

import org.jspecify.annotations.NullMarked;
