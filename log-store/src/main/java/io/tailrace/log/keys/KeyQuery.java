// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.nio.ByteBuffer;
import java.util.Set;

/**
 * A look-up in a {@link KeyIndex}.
 *
 * @param keys whole keys
 * @param prefixes key prefixes
 * @param from the first offset
 * @param until the offset after the last one
 * @param limit the maximum number of offsets to return, at least 1
 */
public record KeyQuery(
        Set<ByteBuffer> keys, Set<ByteBuffer> prefixes, long from, long until, boolean newestFirst, int limit) {}
