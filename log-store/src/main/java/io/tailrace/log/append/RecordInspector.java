// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

/** Sees the first bytes of each field while a {@link RecordReader} passes over a batch, so that the batch is decompressed only once. */
public interface RecordInspector {

    /** How many bytes of a field are visible, unless it is shorter. */
    int VISIBLE_BYTES = 17;

    /** In the order in which a record has them; headers repeat. */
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
     * @param page holds the field from {@code at} on, during this call only
     * @param length of the whole field; -1 for null
     */
    void field(Field field, byte[] page, int at, int length);

    void endOfRecord(int index);
}
