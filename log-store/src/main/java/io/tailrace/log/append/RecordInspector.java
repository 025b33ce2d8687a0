// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

/**
 * A callback that sees the first bytes of each record's key, value and headers while {@link RecordReader} validates a
 * batch. So a further check needs no second decompression.
 */
public interface RecordInspector {

    /** The number of leading bytes of a field that an inspector can see; fewer if the field is shorter. */
    int VISIBLE_BYTES = 17;

    /** The fields of a record, in wire order. The header fields repeat. */
    enum Field {
        KEY("key"),
        VALUE("value"),
        HEADER_NAME("header key"),
        HEADER_VALUE("header value");

        private final String title;

        Field(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }
    }

    /** Called before the first record, each time the batch is read. */
    void begin();

    /**
     * Called for each key, value, header name and header value of a record.
     *
     * @param page holds the start of the field at index {@code at}; valid only during this call
     * @param length the length of the whole field, or -1 for null
     */
    void field(Field field, byte[] page, int at, int length);

    void endOfRecord(int index);
}
