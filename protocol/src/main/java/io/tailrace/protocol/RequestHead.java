// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import java.nio.BufferUnderflowException;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The header of a request.
 *
 * <pre>
 *  0  int16            api key
 *  2  int16            api version
 *  4  int32            correlation id
 *  8  nullable string  client id: int16 length, -1 for null; of this form in header version 2 too
 *  .. tagged fields    header version 2 only, that is: when the version of this API is flexible
 * </pre>
 *
 * <p>The first 8 bytes have this form in every version of every API. The rest is read only if kafka-clients supports
 * the version; otherwise {@link #clientId} is empty. Tagged fields of the header are skipped, as none is defined.
 *
 * @param clientId empty if the request has none
 */
public record RequestHead(ApiKeys api, short version, int correlationId, String clientId) {

    /** The size of the smallest frame that can hold a header. */
    public static final int MIN_BYTES = 8;

    /**
     * Reads a header and leaves {@code frame} at the body.
     *
     * @throws MalformedFrameException if the header is invalid, or its API does not exist
     */
    public static RequestHead read(GuardedReader frame) {
        if (frame.remaining() < MIN_BYTES) {
            throw new MalformedFrameException("frame of " + frame.remaining() + " bytes has no header");
        }
        short key = frame.readShort();
        short version = frame.readShort();
        int correlationId = frame.readInt();
        if (!ApiKeys.hasId(key)) {
            throw new MalformedFrameException("api key " + key + " does not exist");
        }
        ApiKeys api = ApiKeys.forId(key);
        if (!api.isVersionSupported(version)) {
            return new RequestHead(api, version, correlationId, "");
        }
        try {
            String clientId = readClientId(frame);
            if (api.requestHeaderVersion(version) >= 2) {
                skipTags(frame);
            }
            return new RequestHead(api, version, correlationId, clientId);
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            throw new MalformedFrameException("broken request header", e);
        }
    }

    /** Returns the version of the response header. It is always 0 for ApiVersions. */
    public short responseHeaderVersion() {
        return api.responseHeaderVersion(version);
    }

    private static String readClientId(GuardedReader frame) {
        short length = frame.readShort();
        if (length < -1) {
            throw new MalformedFrameException("client id of " + length + " bytes");
        }
        return length <= 0 ? "" : new String(frame.readArray(length), StandardCharsets.UTF_8);
    }

    private static void skipTags(GuardedReader frame) {
        for (int left = frame.readUnsignedVarint(); left != 0; left--) {
            frame.readUnsignedVarint();
            frame.skip(frame.readUnsignedVarint());
        }
    }
}
