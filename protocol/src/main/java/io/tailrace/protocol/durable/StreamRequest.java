// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.durable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * One operation on a stream, which is a key of a topic with {@code durable.streams.enable=true}.
 *
 * @param offset for a read: {@link #START}, {@link #NOW}, {@link #LAST} or an offset from a reply. For a write: the
 *     condition, which is empty, {@link #ABSENT}, {@link #PRESENT}, or offsets of which one must be the stream's end,
 *     separated by commas. An offset with the suffix {@link #WHILE_OPEN} also requires that the stream is not closed
 * @param waitMs how long a read waits at the end of an open stream; 0 on the Kafka port
 * @param settings those of a new stream; an append has only the content type
 * @param messages are written atomically, one record each; none may be empty
 * @param close whether the write also closes the stream
 * @param streamSeq the writer's own sequence, which must rise; or empty
 * @param sender the verified sender, or empty. Nodes ignore it in the requests of clients
 */
public record StreamRequest(
        Operation operation,
        String topic,
        String name,
        String offset,
        int waitMs,
        StreamSettings settings,
        List<ByteBuffer> messages,
        boolean close,
        String streamSeq,
        Optional<Producer> producer,
        String sender) {

    public static final String START = "-1";
    public static final String NOW = "now";

    /** The position before the last message. */
    public static final String LAST = "last";

    public static final String ABSENT = "absent";
    public static final String PRESENT = "*";
    public static final String WHILE_OPEN = ":open";

    /** The kinds of requests. Unlike a read, HEAD does not renew a stream's lifetime. */
    public enum Operation {
        HEAD,
        READ,
        CREATE,
        APPEND,
        DELETE;

        public boolean isWrite() {
            return this != HEAD && this != READ;
        }
    }

    /** Identifies a write of an idempotent producer, so that a retry is not written again. */
    public record Producer(String id, long epoch, long seq) {}

    public static StreamRequest head(String topic, String name) {
        return of(Operation.HEAD, topic, name, "", 0, StreamSettings.NONE, List.of());
    }

    public static StreamRequest read(String topic, String name, String offset, int waitMs) {
        return of(Operation.READ, topic, name, offset, waitMs, StreamSettings.NONE, List.of());
    }

    public static StreamRequest create(String topic, String name, StreamSettings settings, List<ByteBuffer> messages) {
        return of(Operation.CREATE, topic, name, "", 0, settings, messages);
    }

    public static StreamRequest append(String topic, String name, String contentType, List<ByteBuffer> messages) {
        return of(Operation.APPEND, topic, name, "", 0, StreamSettings.of(contentType), messages);
    }

    public static StreamRequest delete(String topic, String name) {
        return of(Operation.DELETE, topic, name, "", 0, StreamSettings.NONE, List.of());
    }

    private static StreamRequest of(
            Operation operation,
            String topic,
            String name,
            String offset,
            int waitMs,
            StreamSettings settings,
            List<ByteBuffer> messages) {
        return new StreamRequest(
                operation, topic, name, offset, waitMs, settings, messages, false, "", Optional.empty(), "");
    }

    public StreamRequest withCondition(String condition) {
        return new StreamRequest(
                operation, topic, name, condition, waitMs, settings, messages, close, streamSeq, producer, sender);
    }

    public StreamRequest withClose(boolean closes) {
        return new StreamRequest(
                operation, topic, name, offset, waitMs, settings, messages, closes, streamSeq, producer, sender);
    }

    public StreamRequest withProducer(Producer writer) {
        return new StreamRequest(
                operation,
                topic,
                name,
                offset,
                waitMs,
                settings,
                messages,
                close,
                streamSeq,
                Optional.of(writer),
                sender);
    }

    public StreamRequest withSender(String verified) {
        return new StreamRequest(
                operation, topic, name, offset, waitMs, settings, messages, close, streamSeq, producer, verified);
    }

    /** Returns true if the request may be sent again after an unknown outcome. */
    public boolean isIdempotent() {
        return !operation.isWrite() || producer.isPresent() || operation == Operation.CREATE && offset.isEmpty();
    }

    /** Returns the size of the messages. */
    public long bytes() {
        long bytes = 0;
        for (ByteBuffer message : messages) {
            bytes += message.remaining();
        }
        return bytes;
    }
}
