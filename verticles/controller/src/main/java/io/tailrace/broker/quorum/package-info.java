// SPDX-License-Identifier: Apache-2.0
/**
 * The metadata log on Apache Ratis: the only package that knows Ratis. Start reading at
 * {@link io.tailrace.broker.quorum.RatisMetadataLog}.
 *
 * <p>Ratis runs its own threads, and the {@code MetadataLog.Listener} is called on them.
 */
@NullMarked
package io.tailrace.broker.quorum;

import org.jspecify.annotations.NullMarked;
