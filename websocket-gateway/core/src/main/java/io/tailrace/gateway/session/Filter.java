// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import io.tailrace.log.keys.KeyQuery;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that a record must meet, all of them, to be sent to a subscriber. Subscribers with equal filters share
 * the reading, filtering and encoding of records.
 *
 * @param key the exact key; null for any
 * @param keyPrefix the start of the key; null for any
 * @param keys a set that must contain the key; null if {@code key} and {@code keyPrefix} suffice
 */
public record Filter(
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer keyPrefix,
        List<HeaderTest> headers,
        List<FieldTest> fields,
        @Nullable KeyScope keys) {

    public static final Filter ALL = new Filter(null, null, List.of(), List.of());

    private static final long TEST_BYTES = 100;
    private static final long PATH_STEP_BYTES = 48;

    public Filter {
        headers = List.copyOf(headers);
        fields = List.copyOf(fields);
    }

    /** A filter without a set of keys. */
    public Filter(
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer keyPrefix,
            List<HeaderTest> headers,
            List<FieldTest> fields) {
        this(key, keyPrefix, headers, fields, null);
    }

    /**
     * Matches if any header of this name has this value.
     *
     * @param isPrefix whether the value is only a prefix
     */
    public record HeaderTest(String name, ByteBuffer value, boolean isPrefix) {}

    /**
     * Tests a field of a JSON value.
     *
     * @param path names and indexes, outermost first; "*" matches any
     * @param operand a string, number, boolean or null
     */
    public record FieldTest(List<String> path, Comparison comparison, @Nullable Object operand) {

        public FieldTest {
            path = List.copyOf(path);
        }
    }

    public enum Comparison {
        EQ,
        NE,
        LT,
        LE,
        GT,
        GE,
        /** Tests whether a string field begins with the operand. */
        PREFIX
    }

    public boolean isAll() {
        return !restrictsKey() && headers.isEmpty() && fields.isEmpty();
    }

    /** Returns the estimated heap of the texts and tests that the client has chosen. Only a frame's size limits them. */
    public long heapBytes() {
        long bytes = (key == null ? 0L : key.remaining()) + (keyPrefix == null ? 0 : keyPrefix.remaining());
        for (HeaderTest test : headers) {
            bytes += TEST_BYTES + 2L * test.name.length() + test.value.remaining();
        }
        for (FieldTest test : fields) {
            bytes += TEST_BYTES + (test.operand instanceof String text ? 2L * text.length() : 0);
            for (String step : test.path) {
                bytes += PATH_STEP_BYTES + step.length();
            }
        }
        return bytes;
    }

    /** Restricts the filter to some keys. Returns null if no record could match. */
    public @Nullable Filter within(KeyScope scope) {
        if (key != null && keyPrefix == null && keys == null) {
            return scope.contains(key) ? this : null;
        }
        KeyScope left = scope;
        if (key != null) {
            left = new KeyScope(Set.of(key), Set.of()).within(left);
        }
        if (keyPrefix != null) {
            left = new KeyScope(Set.of(), Set.of(keyPrefix)).within(left);
        }
        if (left.isEmpty()) {
            return null;
        }
        if (left.single() != null) {
            return new Filter(left.single(), null, headers, fields);
        }
        return left.keys().isEmpty() && left.beginnings().size() == 1
                ? new Filter(null, left.beginnings().iterator().next(), headers, fields)
                : new Filter(null, null, headers, fields, left);
    }

    /** Returns the keys that this filter can match; null if it does not restrict the key. */
    public @Nullable KeyScope keyScope() {
        if (key != null) {
            return new KeyScope(Set.of(key), Set.of());
        }
        return keys != null || keyPrefix == null ? keys : new KeyScope(Set.of(), Set.of(keyPrefix));
    }

    /** Returns true if this filter can match every key that the other one can. */
    public boolean hasKeysOf(Filter other) {
        KeyScope own = keyScope();
        KeyScope others = other.keyScope();
        return own == null || others != null && others.within(own).equals(others);
    }

    /** Returns a copy of this filter without the tests of fields in the record's value. */
    public Filter withoutFields() {
        return new Filter(key, keyPrefix, headers, List.of(), keys);
    }

    /**
     * Returns a query of the key index for the keys that this filter can match; null if the filter does not restrict
     * the key.
     */
    public @Nullable KeyQuery keyQuery(long from, long until, boolean newestFirst, int limit) {
        if (key != null) {
            return new KeyQuery(Set.of(key), Set.of(), from, until, newestFirst, limit);
        }
        if (keys != null) {
            return new KeyQuery(keys.keys(), keys.beginnings(), from, until, newestFirst, limit);
        }
        return keyPrefix == null ? null : new KeyQuery(Set.of(), Set.of(keyPrefix), from, until, newestFirst, limit);
    }

    public boolean restrictsKey() {
        return key != null || keyPrefix != null || keys != null;
    }
}
