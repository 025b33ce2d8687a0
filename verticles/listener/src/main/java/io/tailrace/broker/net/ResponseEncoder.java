// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.tailrace.protocol.RequestHead;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractRequest;

/**
 * Turns responses into frames: length, response header, body.
 *
 * <p>Everything but records goes into one pooled direct buffer of the right size. {@link SlicedRecords} are not copied; they are
 * sent between the parts of that buffer.
 */
record ResponseEncoder(ByteBufAllocator allocator, FileParts files, ResponseMemory memory) {

    private static final int LENGTH_BYTES = 4;
    private static final int CORRELATION_BYTES = 4;

    /**
     * Encodes the response to {@code request}. The caller owns the result and its records.
     *
     * <p>A response that exceeds the node's response memory is replaced by an error response.
     *
     * @throws IllegalStateException if records did not have their declared size, or the request has no error response.
     *     The records are released then
     */
    EncodedResponse encode(InFlightRequest request, ApiMessage body) {
        if (request.isBareToken()) {
            return bareToken(((SaslAuthenticateResponseData) body).authBytes());
        }
        RequestHead head = request.head();
        short version = request.bodyVersion();
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        body.addSize(size, cache, version);
        short headerVersion = head.responseHeaderVersion();
        int headerBytes = CORRELATION_BYTES + (headerVersion >= 1 ? 1 : 0);
        int frameBytes = LENGTH_BYTES + headerBytes + size.totalSize();

        memory.learn(head.api(), size.sizeExcludingZeroCopy());
        if (!memory.canEverHold(size.sizeExcludingZeroCopy())) {
            discard(body, version);
            return encode(request, refusal(request, size.sizeExcludingZeroCopy()));
        }
        ByteBuf out = allocator.directBuffer(LENGTH_BYTES + headerBytes + size.sizeExcludingZeroCopy());
        EncodedResponse response = new EncodedResponse(out, files);
        out.writeInt(frameBytes - LENGTH_BYTES);
        out.writeInt(head.correlationId());
        if (headerVersion >= 1) {
            out.writeByte(0); // no tagged fields
        }
        try {
            body.write(new ResponseWriter(out, response), cache, version);
            response.end(frameBytes);
            return response;
        } catch (RuntimeException e) {
            response.release();
            discard(body, version);
            throw e;
        }
    }

    private ApiMessage refusal(InFlightRequest request, int bytes) {
        String reason =
                "an answer of " + (bytes >> 20) + " MiB is more than this broker may hold: ask for less at once";
        AbstractRequest asked = request.request();
        ApiMessage refusal =
                asked == null ? null : ErrorResponses.response(asked, new PolicyViolationException(reason));
        if (refusal == null || !memory.canEverHold(sizeOf(refusal, request.bodyVersion()))) {
            throw new IllegalStateException(reason);
        }
        return refusal;
    }

    private static int sizeOf(ApiMessage body, short version) {
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        body.addSize(size, new ObjectSerializationCache(), version);
        return size.sizeExcludingZeroCopy();
    }

    /** Encodes the response to a raw SASL token: a length and a token. */
    private EncodedResponse bareToken(byte[] token) {
        ByteBuf out = allocator.directBuffer(LENGTH_BYTES + token.length);
        EncodedResponse response = new EncodedResponse(out, files);
        out.writeInt(token.length).writeBytes(token);
        response.end(LENGTH_BYTES + token.length);
        return response;
    }

    /** Releases the records of a response that will not be written. */
    static void discard(ApiMessage body, short version) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        body.addSize(new MessageSizeAccumulator(), cache, version);
        body.write(new DiscardingWriter(), cache, version);
    }
}
