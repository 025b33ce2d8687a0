// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.nio.file.Path;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code get} gives the same results by the index of keys and by a scan. */
final class GetCommandIT {

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void printsTheNewestValueOfAKey(boolean reportsHttpPort, @TempDir Path dir) {
        try (BrokerFixture node = BrokerFixture.start(dir, "http.port", reportsHttpPort ? "" + FreePorts.one() : "0")) {
            node.topic("prices", 2, "retention.ms", "-1");
            try (KafkaProducer<byte[], byte[]> producer = node.producer()) {
                producer.send(record(0, 5, "a/b+ü", "old"));
                ProducerRecord<byte[], byte[]> newest = record(0, 7, "a/b+ü", "new");
                newest.headers().add("unit", "EUR".getBytes(UTF_8));
                producer.send(newest);
                producer.send(record(1, 6, "a/b+ü", "elsewhere"));
                producer.send(record(1, 1, "gone", "x"));
                producer.send(record(1, 2, "gone", null));
                producer.send(record(1, 3, "", "of the empty key"));
                producer.send(new ProducerRecord<>("prices", new byte[] {-5, -1}, new byte[] {-1}));
            }

            TypedLine found = get(node, "prices", "a/b+ü");
            assertThat(found.lines()).as(found.complaints()).containsExactly("new");
            assertThat(found.complaints().contains("scanning")).isNotEqualTo(reportsHttpPort);
            assertThat(get(node, "prices", "a/b+ü", "-f", "%p %o %T %S %h").lines())
                    .containsExactly("0 1 7 3 unit=EUR");
            assertThat(get(node, "prices", "").lines()).containsExactly("of the empty key");
            assertThat(get(node, "prices", "+/8=", "--base64", "--json").lines())
                    .singleElement()
                    .asString()
                    .contains("\"value\":{\"base64\":\"/w==\"}");
            assertFails(get(node, "prices", "gone"), "was deleted at offset 2 of partition 1");
            assertFails(get(node, "prices", "absent"), "has no record with the key absent");
            assertFails(get(node, "price", "a"), "there is no topic price");
        }
    }

    private static ProducerRecord<byte[], byte[]> record(int partition, long timestamp, String key, String value) {
        return new ProducerRecord<>(
                "prices", partition, timestamp, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    }

    private static TypedLine get(BrokerFixture node, String... words) {
        String[] all = new String[words.length + 1];
        all[0] = "get";
        System.arraycopy(words, 0, all, 1, words.length);
        return TypedLine.run(node.address(), new byte[0], all);
    }

    private static void assertFails(TypedLine line, String reason) {
        assertThat(line.code()).isOne();
        assertThat(line.lines()).isEmpty();
        assertThat(line.complaints()).contains(reason);
    }
}
