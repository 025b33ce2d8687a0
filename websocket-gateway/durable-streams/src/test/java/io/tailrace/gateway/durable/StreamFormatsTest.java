// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static io.tailrace.gateway.durable.ModelPartition.text;
import static io.tailrace.gateway.durable.ModelPartition.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.protocol.durable.StreamWire;
import io.tailrace.support.TestOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamFormatsTest {

    private static final String OFFSET = "0000000000000001_0000000000000001";

    private final Random random = new Random(TestOptions.seed());

    private static List<String> split(String body) {
        return JsonMessages.split(body.getBytes(UTF_8)).stream()
                .map(Utils::utf8)
                .toList();
    }

    @Test
    void jsonMessagesKeepTheirBytes() {
        assertThat(split("\uFEFF [ 1.10 ,\"é\\\"😀\", {\"a\": [1, 2]},[[]],null,true,12345678901234567890123e5]\r\n"))
                .containsExactly(
                        "1.10", "\"é\\\"😀\"", "{\"a\": [1, 2]}", "[[]]", "null", "true", "12345678901234567890123e5");
        assertThat(split("7")).containsExactly("7");
        assertThat(split(" 7\n")).containsExactly("7");
        assertThat(split("[]")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                " ",
                "[1,]",
                "[1",
                "[",
                "1 2",
                "1,2",
                "{}{}",
                "{'a':1}",
                "\"a",
                "[1]]",
                "NaN",
                "[\"\n\"]",
                "{\"a\":\"\\x\"}"
            })
    void rejectsABodyThatIsNotOneJsonValue(String body) {
        assertThatThrownBy(() -> split(body)).isInstanceOf(BadFrameException.class);
    }

    @Test
    void acceptedJsonIsReadBackAsTheSameMessages() {
        byte[] sample = "[{\"a\":[1,-2.5e3,\"x\\né\"]},true,\"\",[null], 0 ]".getBytes(UTF_8);
        for (int i = 0; i < 20_000; i++) {
            byte[] body = sample.clone();
            body[random.nextInt(body.length)] =
                    random.nextBoolean() ? sample[random.nextInt(sample.length)] : (byte) random.nextInt();
            List<ByteBuffer> messages;
            try {
                messages = JsonMessages.split(body);
            } catch (BadFrameException rejected) {
                continue;
            }
            assertThat(Json.decodeValue(HttpReplies.body(reply(StreamSettings.JSON, messages, false), new byte[0])))
                    .isEqualTo(Json.decodeValue(Buffer.buffer(body)));
        }
    }

    private static StreamReply reply(String type, List<ByteBuffer> messages, boolean closed) {
        return new StreamReply(
                Status.OK, "", StreamSettings.of(type), OFFSET, true, closed, messages, Optional.empty());
    }

    /** The text is cut into appends at any byte, and the events are parsed as the HTML standard says. */
    @Test
    void textCannotForgeEventsAndKeepsItsCharacters() {
        List<String> pieces =
                List.of("\n", "\n\n", "\rx", "\r\rx", " ", ":", "é", "😀", "event: control", "data: {}", "\0");
        for (int i = 0; i < 2_000; i++) {
            String sent = IntStream.range(0, 12)
                    .mapToObj(any -> pieces.get(random.nextInt(pieces.size())))
                    .collect(Collectors.joining());
            ByteBuffer rest = text(sent);
            EventEncoder encoder = new EventEncoder("1", new byte[0]);
            StringBuilder received = new StringBuilder();
            while (rest.hasRemaining()) {
                ByteBuffer append = rest.slice(rest.position(), 1 + random.nextInt(rest.remaining()));
                rest.position(rest.position() + append.remaining());
                StreamReply reply = reply("text/plain", List.of(append), !rest.hasRemaining());
                List<Map.Entry<String, String>> events = parse(
                        encoder.encode(reply, BodyPieces.of(reply, new byte[0])).toString());
                assertThat(events.stream().map(Map.Entry::getKey).toList())
                        .isIn(List.of("control"), List.of("data", "control"));
                received.append(events.size() == 2 ? events.getFirst().getValue() : "");
                String partial = HexFormat.of()
                        .formatHex(rest.array(), text(received.toString()).remaining(), rest.position());
                assertThat(new JsonObject(events.getLast().getValue()).getString("streamNextOffset"))
                        .isEqualTo(partial.isEmpty() ? OFFSET : OFFSET + "~" + partial);
            }
            assertThat(received.toString()).isEqualTo(sent.replace('\r', '\n'));
        }
    }

    private static List<Map.Entry<String, String>> parse(String stream) {
        List<Map.Entry<String, String>> events = new ArrayList<>();
        List<String> data = new ArrayList<>();
        String type = "message";
        for (String line : stream.lines().toList()) {
            if (line.isEmpty()) {
                events.add(Map.entry(type, String.join("\n", data)));
                data.clear();
                type = "message";
            } else if (line.startsWith("event:")) {
                type = line.replaceFirst("event: ?", "");
            } else if (line.startsWith("data:")) {
                data.add(line.replaceFirst("data: ?", ""));
            }
        }
        return events;
    }

    private static Record record(byte[] header) {
        Header[] headers = {new RecordHeader(StreamState.HEADER, header)};
        return MemoryRecords.withRecords(40, Compression.NONE, new SimpleRecord(0, text("k"), text("v"), headers))
                .records()
                .iterator()
                .next();
    }

    /** Version 0, as docs/storage-format.md describes it. Later releases must read these bytes. */
    @Test
    void readsTheHeaderOfVersion0() {
        byte[] header = HexFormat.of()
                .parseHex("00" + "06" + "02" + "02" + "0e" + "01" + "06612f62" + "78" + "01" + "0273" + "02"
                        + "02700204" + "02" + "00");
        StreamState state = StreamState.of(record(header));

        assertThat(state)
                .isEqualTo(new StreamState(
                        StreamState.Kind.CLOSED,
                        new StreamSettings("a/b", 60, -1),
                        7,
                        41,
                        3,
                        "s",
                        List.of(new Producer("p", 1, 2)),
                        true,
                        0,
                        StreamOffset.NO_ID));
        assertThat(StreamState.number(record(header))).isEqualTo(3);
        header[0] = 2;
        assertThat(StreamState.of(record(header))).isEqualTo(StreamState.FOREIGN);
    }

    @Test
    void requestsAndRepliesSurviveTheWireAndDamageIsRejected() {
        Producer producer = new Producer("é", 1, Long.MAX_VALUE);
        StreamRequest request = StreamRequest.create("t", "n", new StreamSettings("a/b", 1, -1), texts("x", "yz"))
                .withProducer(producer)
                .withClose(true)
                .withSender("bob");
        StreamReply reply = new StreamReply(
                Status.GONE, "why", request.settings(), OFFSET, true, false, texts("x"), Optional.of(producer));
        assertThat(StreamWire.request(StreamWire.encode(request))).isEqualTo(request);
        assertThat(StreamWire.reply(StreamWire.encode(reply))).isEqualTo(reply);
        assertThat(StreamWire.isRead(StreamWire.encode(request))).isFalse();
        assertThat(StreamWire.isRead(StreamWire.encode(StreamRequest.read("t", "n", "-1", 0))))
                .isTrue();

        byte[] header = StreamState.empty(request.settings(), 1).after(request).header();
        int rejected = 0;
        for (int i = 0; i < 10_000; i++) {
            assertThat(StreamState.merge(List.of(StreamState.of(record(damaged(header))))))
                    .isNotNull();
            try {
                RequestChecks.check(StreamWire.request(damaged(StreamWire.encode(request))));
            } catch (IllegalArgumentException malformed) {
                rejected++;
            }
        }
        assertThat(rejected).isBetween(1, 9_999);
    }

    private byte[] damaged(byte[] bytes) {
        byte[] copy = Arrays.copyOf(bytes, random.nextBoolean() ? bytes.length : 1 + random.nextInt(bytes.length));
        copy[random.nextInt(copy.length)] = (byte) random.nextInt();
        return copy;
    }
}
