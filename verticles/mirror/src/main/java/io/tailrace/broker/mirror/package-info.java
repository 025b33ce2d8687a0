// SPDX-License-Identifier: Apache-2.0
/**
 * Copies another cluster with its offsets, as an ordinary client of it. Start reading at {@link io.tailrace.broker.mirror.NodeMirror}.
 *
 * <p>Each node copies the records of the partitions that it leads ({@code RecordCopier}). The controller's node copies everything else and
 * runs the commands
 * ({@code MirrorCommands}). All of it runs on one event loop, and all durable state is in the metadata and the logs.
 */
@NullMarked
package io.tailrace.broker.mirror;

import org.jspecify.annotations.NullMarked;
