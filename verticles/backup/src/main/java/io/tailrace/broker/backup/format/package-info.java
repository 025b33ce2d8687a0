// SPDX-License-Identifier: Apache-2.0
/**
 * The format of a backup: data objects with record batches, and catalogs that list them. Start reading at
 * {@link io.tailrace.broker.backup.format.BackupFolder}.
 *
 * <p>The records of this package are serialized by the order of their components. Add components only at the end.
 */
@NullMarked
package io.tailrace.broker.backup.format;

import org.jspecify.annotations.NullMarked;
