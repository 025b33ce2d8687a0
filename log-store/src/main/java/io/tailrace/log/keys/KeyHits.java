// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.util.List;

/**
 * The result of a {@link KeyQuery}. It may cover only a part of the queried range: its end if the query is newest
 * first, otherwise its beginning.
 *
 * @param from the first offset of that part
 * @param until the offset after its last one
 * @param offsets ascending. Every needed record in that part is at one of them. An offset can also be that of a
 *     record which was aborted, deleted or compacted, or whose long key only resembles the query, so the caller must
 *     read and test the records
 */
public record KeyHits(long from, long until, List<Long> offsets) {}
