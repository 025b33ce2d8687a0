// SPDX-License-Identifier: Apache-2.0
/** Syncs the files of a shard, with the system calls that the JDK does not offer. The package knows no partition. */
@NullMarked
package io.tailrace.broker.partitions.sync;

import org.jspecify.annotations.NullMarked;
