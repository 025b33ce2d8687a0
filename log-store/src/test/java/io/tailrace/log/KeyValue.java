// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** The key and value of a record as text; a tombstone has no value. */
public record KeyValue(@Nullable String key, @Nullable String value) {

    public static KeyValue of(Record record) {
        return new KeyValue(Batches.text(record.key()), Batches.text(record.value()));
    }

    /** The newest value of each key, keys with a tombstone left out. */
    public static Map<String, String> latest(TreeMap<Long, KeyValue> records) {
        Map<String, String> latest = new TreeMap<>();
        records.values().forEach(record -> {
            if (record.value() == null) {
                latest.remove(record.key());
            } else {
                latest.put(record.key(), record.value());
            }
        });
        return latest;
    }
}
