// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

/** A client library under test. Each method blocks until its work is complete. */
interface RecordClient extends AutoCloseable {

    /** Writes the records, with as many in flight as the client allows. */
    void write(String topic, int records, byte[] value) throws Exception;

    /** Writes one record without waiting for a batch to fill, and blocks until it is acknowledged. */
    void writeOne(String topic, byte[] value) throws Exception;

    /** Reads all partitions from the beginning. */
    void read(String topic, int records) throws Exception;

    /** Like {@link #read}, but as the only member of a new group that commits its offsets. */
    void readAsMember(String topic, int records) throws Exception;

    /** Starts the members of one group. They stay until this client is closed. */
    void join(String topic, int members);

    @Override
    void close();
}
