// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Encodes requests and decodes responses, for the client, the commands and the bench. The caller passes the header
 * version, because Kafka's {@code ApiKeys} loads the classes of all messages and would slow a short command down.
 */
public final class KafkaFrames {

    private KafkaFrames() {}

    /** Encodes a request with its length prefix, for one write to a blocking socket. */
    public static byte[] encodeToArray(
            ApiMessage request, short version, short headerVersion, int correlationId, String clientId) {
        RequestFrame frame = new RequestFrame(request, version, headerVersion, correlationId, clientId);
        byte[] bytes = new byte[frame.sizeBytes()];
        frame.writeTo(ByteBuffer.wrap(bytes));
        return bytes;
    }

    /** Reads a frame without its length prefix into {@code response}, which may keep a reference to the bytes. */
    public static <R extends ApiMessage> R decode(ByteBuffer frame, short version, short headerVersion, R response) {
        ByteBufferAccessor in = new ByteBufferAccessor(frame);
        new ResponseHeaderData().read(in, headerVersion);
        response.read(in, version);
        return response;
    }
}
