// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

public final class RecordJsonTest {

    public enum Color {
        RED,
        UNKNOWN
    }

    public record Part(String text, Optional<Long> number) {}

    public record Whole(
            int count,
            boolean isSet,
            Color color,
            Uuid id,
            ByteBuffer bytes,
            List<Part> parts,
            Set<String> names,
            Map<Integer, Part> byNode) {}

    public record Names(List<String> all) {}

    private static final Part PART = new Part("\"\\\n\u0000\u00fc\ud83d\ude00", Optional.of(Long.MIN_VALUE));
    private static final Whole WHOLE = new Whole(
            -1,
            true,
            Color.RED,
            new Uuid(1, 2),
            ByteBuffer.wrap(new byte[] {0, -1}),
            List.of(PART, new Part("", Optional.empty())),
            Set.of("a"),
            Map.of(3, PART));

    @Test
    void readsWhatItWrites() {
        assertThat(RecordJson.readRequest(RecordJson.write(WHOLE), Whole.class)).isEqualTo(WHOLE);
        assertThat(RecordJson.readResponse(RecordJson.write(WHOLE), Whole.class))
                .isEqualTo(WHOLE);
    }

    @Test
    void anEmptyComponentIsOmittedButAMissingTextIsAnError() {
        assertThat(RecordJson.write(new Part("a", Optional.empty()))).asString().isEqualTo("{\"text\":\"a\"}");
        assertThatThrownBy(() -> RecordJson.readResponse(json("{}"), Part.class))
                .hasMessage("the field text is missing");
    }

    @Test
    void aResponseMayHaveFieldsAndConstantsOfALaterReleaseButARequestMayNot() {
        byte[] later = json("{'later':[{'text':'b'}],'text':'a'}");
        assertThat(RecordJson.readResponse(later, Part.class).text()).isEqualTo("a");
        assertThatThrownBy(() -> RecordJson.readRequest(later, Part.class))
                .hasMessageContainingAll("field later", "upgrade");
        assertThat(RecordJson.readResponse(json("'BLUE'"), Color.class)).isEqualTo(Color.UNKNOWN);
        assertThatThrownBy(() -> RecordJson.readRequest(json("'BLUE'"), Color.class))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void onlyRequestsAreBounded() {
        Map<Names, String> tooLarge = Map.of(
                new Names(Collections.nCopies(RecordJson.MAX_REQUEST_TOKENS, "")), "too many values",
                new Names(Collections.nCopies(200, "x".repeat(30_000))), "larger than 4 MiB",
                new Names(List.of("\u00fc".repeat(20_000))), "longer than 32767 bytes");
        tooLarge.forEach((names, message) -> {
            byte[] json = RecordJson.write(names);
            assertThatThrownBy(() -> RecordJson.readRequest(json, Names.class)).hasMessageContaining(message);
            assertThat(RecordJson.readResponse(json, Names.class).all()).hasSameSizeAs(names.all());
        });
    }

    @Test
    void aMessageDoesNotQuoteTheBody() {
        assertThatThrownBy(() -> RecordJson.readRequest(json("{'text':secret}"), Part.class))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("the body is malformed JSON, or has too many values");
    }

    @Test
    void anyBytesGiveAValueOrOneKindOfException() {
        byte[] valid = RecordJson.write(WHOLE);
        byte[] syntax = json("{}[]:,'\\-.e09ntf \u0000\u00fc");
        SplittableRandom random = new SplittableRandom(1);
        int accepted = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] json = Arrays.copyOf(valid, i % 10 == 0 ? 1 + random.nextInt(valid.length) : valid.length);
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int length = 1 + random.nextInt(Math.min(json.length, 12));
                if (random.nextBoolean()) {
                    System.arraycopy(
                            valid,
                            random.nextInt(valid.length - length),
                            json,
                            random.nextInt(json.length - length + 1),
                            length);
                } else {
                    json[random.nextInt(json.length)] = syntax[random.nextInt(syntax.length)];
                }
            }
            Whole read;
            try {
                read = i % 2 == 0
                        ? RecordJson.readRequest(json, Whole.class)
                        : RecordJson.readResponse(json, Whole.class);
            } catch (IllegalArgumentException rejected) {
                continue;
            }
            assertThat(RecordJson.readResponse(RecordJson.write(read), Whole.class))
                    .isEqualTo(read);
            accepted++;
        }
        assertThat(accepted).isBetween(100, 19_000);
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }
}
