// SPDX-License-Identifier: Apache-2.0
/**
 * Writing records. {@link io.tailrace.broker.api.produce.ProduceApi} checks a request and sends its batches to the
 * shards.
 */
@NullMarked
package io.tailrace.broker.api.produce;

import org.jspecify.annotations.NullMarked;
