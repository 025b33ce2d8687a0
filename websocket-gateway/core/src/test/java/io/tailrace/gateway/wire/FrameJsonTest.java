// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class FrameJsonTest {

    private static final List<String> PIECES = List.of("a", "plain text", "\"", "\\", "\n", "\0", "é", "€", "😀");

    @Test
    void aParserReadsWhatWasWritten() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            StringBuilder pieces = new StringBuilder();
            random.ints(random.nextInt(12), 0, PIECES.size()).forEach(it -> pieces.append(PIECES.get(it)));
            String text = pieces.toString();
            long number = random.nextLong() >> random.nextInt(Long.SIZE);
            JsonObject inner = JsonObject.of("text", text, "number", number);
            List<Object> items = List.<Object>of(text, seed, inner).subList(0, random.nextInt(4));

            byte[] frame = new FrameJson("test", random.nextInt(100))
                    .begin("empty")
                    .end()
                    .begin("fields")
                    .put("text", text)
                    .put("number", number)
                    .end()
                    .put("tree", inner)
                    .put("items", items)
                    .put("flag", true)
                    .finish();

            assertThat(new JsonObject(Buffer.buffer(frame)).encode())
                    .as("seed %d", seed)
                    .isEqualTo(JsonObject.of("type", "test", "empty", JsonObject.of(), "fields", inner, "tree", inner)
                            .put("items", new JsonArray(items))
                            .put("flag", true)
                            .encode());
        }
    }
}
