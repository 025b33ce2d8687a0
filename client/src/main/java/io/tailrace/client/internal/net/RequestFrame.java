// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/** A request with its header and length prefix. Its size is known first, so that the caller can supply the buffer. */
public final class RequestFrame {

    /** Records that are encoded straight into the frame, which saves a copy of every byte. */
    public interface Records extends BaseRecords {

        /** Writes exactly {@link #sizeInBytes} bytes. */
        void writeTo(ByteBuffer frame);

        @Override
        default RecordsSend<? extends BaseRecords> toSend() {
            throw new UnsupportedOperationException("only a RequestFrame can write these records");
        }
    }

    private final RequestHeaderData header;
    private final short headerVersion;
    private final ApiMessage request;
    private final short version;
    private final ObjectSerializationCache cache = new ObjectSerializationCache();
    private final MessageSizeAccumulator size = new MessageSizeAccumulator();

    RequestFrame(ApiMessage request, short version, short headerVersion, int correlationId, String clientId) {
        this.header = new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion(version)
                .setCorrelationId(correlationId)
                .setClientId(clientId);
        this.headerVersion = headerVersion;
        this.request = request;
        this.version = version;
        header.addSize(size, cache, headerVersion);
        request.addSize(size, cache, version);
    }

    int sizeBytes() {
        return Integer.BYTES + size.totalSize();
    }

    void writeTo(ByteBuffer frame) {
        ByteBufferAccessor out = new ByteBufferAccessor(frame) {

            @Override
            public void writeRecords(BaseRecords records) {
                if (records instanceof Records direct) {
                    direct.writeTo(frame);
                } else {
                    super.writeRecords(records);
                }
            }
        };
        out.writeInt(size.totalSize());
        header.write(out, cache, headerVersion);
        request.write(out, cache, version);
    }
}
