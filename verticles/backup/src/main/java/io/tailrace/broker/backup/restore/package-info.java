// SPDX-License-Identifier: Apache-2.0
/** Restores a cluster from a backup into the empty directories of its nodes. Start reading at {@link io.tailrace.broker.backup.restore.NodeRestore}. */
@NullMarked
package io.tailrace.broker.backup.restore;

import org.jspecify.annotations.NullMarked;
