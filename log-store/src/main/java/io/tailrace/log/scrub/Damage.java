// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.scrub;

/**
 * The first corruption found in a log.
 *
 * @param segment the segment's base offset
 * @param sizeBytes the segment's size, to detect a change between two scrubs; -1 for the active segment, which may grow
 * @param position the byte position of the corrupt batch
 * @param what a description for the operator
 */
public record Damage(long segment, long sizeBytes, long position, String what) {}
