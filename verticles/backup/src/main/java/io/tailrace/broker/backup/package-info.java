// SPDX-License-Identifier: Apache-2.0
/**
 * Continuous backup. The controller's node finds a consistent end for all partitions
 * ({@link io.tailrace.broker.backup.ClusterCutter}), has the leaders upload up to there
 * ({@link io.tailrace.broker.backup.ExtentCopier}), and writes the restore point
 * ({@link io.tailrace.broker.backup.BackupRun}).
 */
@NullMarked
package io.tailrace.broker.backup;

import org.jspecify.annotations.NullMarked;
