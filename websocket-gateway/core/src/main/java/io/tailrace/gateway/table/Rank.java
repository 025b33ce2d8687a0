// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.session.TableQuery.Order;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * The place of a row in an order: its sort values, and then its key. Ranks compare as bytes, and so do their texts, so a
 * client needs no comparison of values.
 */
final class Rank implements Comparable<Rank> {
    private static final int PRESENT = 1;
    private static final int ABSENT = 2;

    /** The array of the row's {@link Version}. */
    final byte[] key;

    /** No row's values are a proper prefix of another's. */
    private final byte[] values;

    /** Has a bit for each field of the order in which the row has a value. */
    final int presentFields;

    /** Throws if it needs a schema that the node lacks. */
    Rank(List<Order> orderBy, View view, byte[] key, Record record) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int present = 0;
        for (int i = 0; i < orderBy.size(); i++) {
            byte[] value = sortKey(orderBy.get(i), view, key, record);
            out.write(value == null ? ABSENT : PRESENT);
            if (value != null) {
                present |= 1 << i;
                writeTerminated(value, orderBy.get(i).isDescending() ? 0xff : 0, out);
            }
        }
        this.key = key;
        this.values = out.toByteArray();
        this.presentFields = present;
    }

    private static byte @Nullable [] sortKey(Order order, View view, byte[] key, Record record) {
        return switch (order.name()) {
            case Order.KEY -> key;
            case Order.TIMESTAMP ->
                ByteBuffer.allocate(Long.BYTES)
                        .putLong(record.timestamp() ^ Long.MIN_VALUE)
                        .array();
            default -> view.sortValue(record, order.field()).sortKey();
        };
    }

    /** A zero ends the value. Within it, 0 and 1 become 1 1 and 1 2, which keeps the order. */
    private static void writeTerminated(byte[] value, int inversion, ByteArrayOutputStream out) {
        for (byte next : value) {
            if (next == 0 || next == 1) {
                out.write(1 ^ inversion);
                out.write((next + 1) ^ inversion);
            } else {
                out.write(next ^ inversion);
            }
        }
        out.write(inversion);
    }

    @Override
    public int compareTo(Rank other) {
        int order = Arrays.compareUnsigned(values, other.values);
        return order != 0 ? order : Arrays.compareUnsigned(key, other.key);
    }

    int valueBytes() {
        return values.length;
    }

    String text() {
        return HexFormat.of().formatHex(values) + HexFormat.of().formatHex(key);
    }
}
