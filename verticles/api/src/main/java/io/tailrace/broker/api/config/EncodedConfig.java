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
 * A DescribeConfigs entry that caches its encoding, because many resources of one response share it. A response about
 * 10,000 topics has a third of a million entries, and encoding each would block an event loop for a second.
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

    /** The cache ignores the version, because a response is written in only one. */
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
