// SPDX-License-Identifier: Apache-2.0
/**
 * The binary format of the metadata log and its snapshots. Start reading at
 * {@link io.tailrace.cluster.metadata.codec.MetadataRecordCodec}.
 */
@NullMarked
package io.tailrace.cluster.metadata.codec;

import org.jspecify.annotations.NullMarked;
