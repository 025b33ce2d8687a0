// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import org.apache.kafka.clients.producer.ProducerRecord;

/** A client library under test. Each method except {@link #send} blocks until its work is complete. */
interface RecordClient extends AutoCloseable {

    /** Sends a record. It blocks only while the client's buffer is full. */
    void send(ProducerRecord<byte[], byte[]> record, Runnable onResult) throws Exception;

    /** Writes the records in the client's best way. */
    default void sendAll(Iterable<ProducerRecord<byte[], byte[]>> records) throws Exception {
        for (ProducerRecord<byte[], byte[]> record : records) {
            send(record, () -> {});
        }
        flush();
    }

    /** Waits for the results of all sends, and throws if one has failed. */
    void flush() throws Exception;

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
