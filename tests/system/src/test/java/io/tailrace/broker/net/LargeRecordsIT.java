// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static io.tailrace.broker.StockClients.createTopics;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeProcess;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic whose records together fill the heap, saved by two readers at once while stock clients work. */
@Tag("cluster")
class LargeRecordsIT {

    private static final int RECORDS = 40;
    private static final byte[] MEGABYTE = "large ".repeat(160_000).getBytes(UTF_8);

    @TempDir
    Path dir;

    /** One response with all records would fill the heap. */
    @Test
    void keepsWithinItsMemoryWhereRecordsAreLarge() throws Exception {
        // The node closes first, so that a failure does not leave readers waiting for it.
        try (ExecutorService threads = Executors.newCachedThreadPool();
                NodeProcess node = NodeProcess.start(dir.resolve("node"), GarbageIT.bounded(512))) {
            write(node);
            Future<Integer> produced = threads.submit(() -> GarbageIT.produceAndConsume(node, 2));
            List<Future<Integer>> readers =
                    List.of(threads.submit(() -> saveAll(node)), threads.submit(() -> saveAll(node)));
            for (Future<Integer> reader : readers) {
                assertThat(reader.get(120, TimeUnit.SECONDS)).as(node.output()).isEqualTo(RECORDS);
            }
            assertThat(produced.get(60, TimeUnit.SECONDS)).isPositive();
        }
    }

    private static void write(NodeProcess node) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", node.address());
        try (Admin admin = Admin.create(config);
                KafkaProducer<byte[], byte[]> producer =
                        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            createTopics(admin, new NewTopic("beside", 1, (short) 1), new NewTopic("quiet", 1, (short) 1));
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>("quiet", MEGABYTE)).get(60, TimeUnit.SECONDS);
            }
        }
    }

    /** Reads the topic as the console saves it; returns the number of records. */
    private static int saveAll(NodeProcess node) throws Exception {
        Matcher address = Pattern.compile("http://\\S+:\\d+").matcher(node.output());
        assertThat(address.find()).as(node.output()).isTrue();
        JsonObject search = new JsonObject().put("limit", 1_000);
        int count = 0;
        do {
            HttpResponse<String> response = Http.post(address.group() + "/v1/topics/quiet/search", search.encode());
            if (response.statusCode() != 503) {
                assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
                JsonObject page = new JsonObject(response.body());
                count += page.getJsonArray("records").size();
                search.put("rest", page.getJsonArray("rest"));
            }
        } while (!search.containsKey("rest") || search.getValue("rest") != null);
        return count;
    }
}
