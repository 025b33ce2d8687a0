// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.wire.BacklogDecoder;
import io.tailrace.gateway.wire.KeyIndex;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The keys whose records a read needs. Another node may omit the records of all others. */
public sealed interface WantedKeys permits WantedKeys.Listed, Backlog.Group, FollowedTopic {

    /** Asks for the stored batches. */
    WantedKeys ALL = new Listed(List.of());

    /** Asks only for the empty key, because a request cannot ask for none. */
    WantedKeys FEWEST = new Listed(List.of(new KeyIndex.Entry(ByteBuffer.allocate(0), true)));

    /** Returns the keys and prefixes to list in a request to another node. An empty list requests all records. */
    List<KeyIndex.Entry> entries();

    /** @param entries keys and prefixes; empty for all records */
    record Listed(List<KeyIndex.Entry> entries) implements WantedKeys {

        /** A longer list costs a good part of what it saves, and probably matches many records. */
        private static final int MAX_BYTES = 32 * 1024;

        private static final int ENTRY_BYTES = 9;

        int sizeBytes() {
            int bytes = 0;
            for (KeyIndex.Entry entry : entries) {
                bytes += ENTRY_BYTES + entry.text().remaining();
            }
            return bytes;
        }

        /** Returns these keys, or all records if the keys are too many to list. */
        public static WantedKeys of(Collection<KeyIndex.Entry> keys) {
            if (keys.size() > MAX_BYTES / ENTRY_BYTES) {
                return ALL;
            }
            Listed listed = new Listed(List.copyOf(keys));
            return listed.sizeBytes() > MAX_BYTES ? ALL : listed;
        }

        /** Returns the keys of all readers of a group. */
        static WantedKeys of(Backlog.Group group) {
            Set<KeyIndex.Entry> entries = new LinkedHashSet<>();
            int bytes = 0;
            for (BacklogDecoder.Reader reader : group.readers()) {
                Filter filter = reader.view().filter();
                for (KeyIndex.Entry entry : KeyIndex.entries(filter)) {
                    bytes += entries.add(entry) ? ENTRY_BYTES + entry.text().remaining() : 0;
                }
                if (!filter.restrictsKey() || bytes > MAX_BYTES) {
                    return ALL;
                }
            }
            return new Listed(List.copyOf(entries));
        }
    }
}
