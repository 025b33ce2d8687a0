// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/**
 * Encodes requests and decodes responses, for the client, the commands and the bench. The caller passes the header
 * version, because Kafka's {@code ApiKeys} loads the classes of all messages and would slow a short command down.
 */
public final class KafkaFrames {

    private KafkaFrames() {}

    /** Encodes a request with its length prefix. The buffers share the request's record batches. */
    static ByteBuffer[] encode(
            ApiMessage request, short version, short headerVersion, int correlationId, String clientId) {
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion(version)
                .setCorrelationId(correlationId)
                .setClientId(clientId);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        request.addSize(size, cache, version);
        RequestWriter out = new RequestWriter(ByteBuffer.allocate(Integer.BYTES + size.sizeExcludingZeroCopy()));
        out.writeInt(size.totalSize());
        header.write(out, cache, headerVersion);
        request.write(out, cache, version);
        return out.all();
    }

    /** Encodes a request with its length prefix, for one write to a blocking socket. */
    public static byte[] encodeToArray(
            ApiMessage request, short version, short headerVersion, int correlationId, String clientId) {
        ByteBuffer[] parts = encode(request, version, headerVersion, correlationId, clientId);
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + parts[0].getInt(0));
        for (ByteBuffer part : parts) {
            frame.put(part);
        }
        return frame.array();
    }

    /** Reads a frame without its length prefix into {@code response}, which may keep a reference to the bytes. */
    public static <R extends ApiMessage> R decode(ByteBuffer frame, short version, short headerVersion, R response) {
        ByteBufferAccessor in = new ByteBufferAccessor(frame);
        new ResponseHeaderData().read(in, headerVersion);
        response.read(in, version);
        return response;
    }
}
