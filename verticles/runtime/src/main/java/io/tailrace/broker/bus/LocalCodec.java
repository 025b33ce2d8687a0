// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;

/**
 * Passes local messages by reference. Each address family has one codec. Messages between nodes use {@link
 * RecordCodec}.
 */
record LocalCodec(String family) implements MessageCodec<Call<?>, Call<?>> {

    @Override
    public void encodeToWire(Buffer buffer, Call<?> call) {
        throw new UnsupportedOperationException(family + " messages never leave their process");
    }

    @Override
    public Call<?> decodeFromWire(int position, Buffer buffer) {
        throw new UnsupportedOperationException(family + " messages never leave their process");
    }

    @Override
    public Call<?> transform(Call<?> call) {
        return call;
    }

    @Override
    public String name() {
        return "tailrace." + family;
    }

    @Override
    public byte systemCodecID() {
        return -1;
    }
}
