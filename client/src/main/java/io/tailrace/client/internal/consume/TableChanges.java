// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.TableChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a table that one subscriber has not taken. A key has one entry however often it changes, so there are at most as
 * many as the rows that the subscriber knows, plus the current ones. Pure.
 */
public final class TableChanges<K, V> {
    private static final int PORTION = 64;

    /** For each changed key, the row that the subscriber knows. */
    private final Map<Object, Optional<ConsumerRecord<K, V>>> known = new LinkedHashMap<>();

    void changed(Object key, @Nullable ConsumerRecord<K, V> before, TableRows<K, V> rows) {
        if (known.computeIfAbsent(key, first -> Optional.ofNullable(before)).isEmpty() && rows.row(key) == null) {
            known.remove(key);
        }
    }

    boolean isEmpty() {
        return known.isEmpty();
    }

    List<TableChange<K, V>> take(TableRows<K, V> rows) {
        List<TableChange<K, V>> changes = new ArrayList<>();
        for (var entries = known.entrySet().iterator(); entries.hasNext() && changes.size() < PORTION; ) {
            var entry = entries.next();
            ConsumerRecord<K, V> before = entry.getValue().orElse(null);
            ConsumerRecord<K, V> now = rows.row(entry.getKey());
            changes.add(new TableChange<>(
                    Objects.requireNonNull(now == null ? before : now).key(),
                    now == null ? null : now.value(),
                    before == null ? null : before.value()));
            entries.remove();
        }
        return changes;
    }
}
