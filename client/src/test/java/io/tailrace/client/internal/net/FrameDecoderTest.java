// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameDecoderTest {

    private final List<String> taken = new ArrayList<>();
    private final FrameDecoder frames =
            new FrameDecoder(bytes -> taken.add(new String(bytes.array(), UTF_8)), () -> taken.add("nonsense"));

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 5, 7, 100})
    void areWholeHoweverTheyArrive(int bytesAtATime) {
        ByteBuf all = Unpooled.buffer();
        for (String text : List.of("first", "2", "third")) {
            all.writeInt(text.length()).writeBytes(text.getBytes(UTF_8));
        }
        while (all.isReadable()) {
            frames.accept(all.readSlice(Math.min(all.readableBytes(), bytesAtATime)));
        }
        assertThat(taken).containsExactly("first", "2", "third");
    }

    @Test
    void endWithALengthThatIsNone() {
        frames.accept(Unpooled.copiedBuffer("HTTP/1.1 400 Bad Request", UTF_8));
        frames.accept(Unpooled.copiedBuffer("and more", UTF_8));
        assertThat(taken).containsExactly("nonsense");
    }
}
