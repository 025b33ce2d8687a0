// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.jspecify.annotations.Nullable;

/**
 * An entry of DescribeConfigs that many resources of one answer have: it is encoded when the first of them is written, and copied for the others.
 * An answer about ten thousand topics has a third of a million entries, which would keep an event loop busy for a second.
 */
final class EncodedConfig extends DescribeConfigsResourceResult {

    private byte @Nullable [] encoded;

    @Override
    public void addSize(MessageSizeAccumulator size, ObjectSerializationCache cache, short version) {
        size.addBytes(encoded(version).length);
    }

    @Override
    public void write(Writable out, ObjectSerializationCache cache, short version) {
        out.writeByteArray(encoded(version));
    }

    /** An answer is written in one version only. */
    private byte[] encoded(short version) {
        byte[] known = encoded;
        if (known == null) {
            ObjectSerializationCache own = new ObjectSerializationCache();
            MessageSizeAccumulator size = new MessageSizeAccumulator();
            super.addSize(size, own, version);
            known = new byte[size.totalSize()];
            super.write(new ByteBufferAccessor(ByteBuffer.wrap(known)), own, version);
            encoded = known;
        }
        return known;
    }
}
