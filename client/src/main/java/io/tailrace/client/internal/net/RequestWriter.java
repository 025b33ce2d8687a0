// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/** Serializes a request without copying its large buffers, such as record batches. */
final class RequestWriter extends ByteBufferAccessor {

    private static final int LARGE_BYTES = 1 << 10;

    private final List<ByteBuffer> all = new ArrayList<>();
    private int begin;

    /** @param rest the buffer for all small fields */
    RequestWriter(ByteBuffer rest) {
        super(rest);
    }

    @Override
    public void writeByteBuffer(ByteBuffer part) {
        if (part.remaining() < LARGE_BYTES && part.remaining() <= buffer().remaining()) {
            super.writeByteBuffer(part);
        } else {
            cut();
            all.add(part.duplicate());
        }
    }

    private void cut() {
        ByteBuffer rest = buffer();
        if (rest.position() > begin) {
            all.add(rest.slice(begin, rest.position() - begin));
            begin = rest.position();
        }
    }

    /** Returns the buffers of the request, in order. */
    ByteBuffer[] all() {
        cut();
        return all.toArray(new ByteBuffer[0]);
    }
}
