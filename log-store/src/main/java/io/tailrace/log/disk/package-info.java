// SPDX-License-Identifier: Apache-2.0
/**
 * The log's only access to the operating system: {@link io.tailrace.log.disk.Disk}. {@code RealDisk} implements it. The
 * tests use {@code SimDisk}, which simulates crashes, torn writes, full disks and corrupt reads, driven by a random
 * seed.
 *
 * <p>Thread contract: a {@code Disk} is used by one shard and by the threads that sync for it; only
 * {@link io.tailrace.log.disk.DiskFile#sync}, {@link io.tailrace.log.disk.Disk#syncDirectory}, reads, and the reference
 * counting of {@link io.tailrace.log.disk.SharedFile} may be called off the shard's thread.
 */
@NullMarked
package io.tailrace.log.disk;

import org.jspecify.annotations.NullMarked;
