// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Eventually;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.header.Header;

/** Offers Kafka's stock clients to the page's model over HTTP, so that the expected views do not come from the gateway under test. */
final class ModelBackend implements AutoCloseable {

    /** Injects a fault, and returns when it is over. */
    interface Faults {
        void disturb() throws IOException;
    }

    private final Faults faults;
    private final StockClients clients;
    private final Admin admin;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    ModelBackend(StockClients clients, Faults faults) throws IOException {
        this.faults = faults;
        this.clients = clients;
        admin = clients.admin();
        server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", this::respond);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            int status = 200;
            String body;
            try {
                JsonObject request =
                        new JsonObject(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
                body = handle(exchange.getRequestURI().getPath(), request).encode();
            } catch (Exception | AssertionError e) {
                status = e.getCause() instanceof InvalidPartitionsException ? 409 : 500;
                body = e.toString();
            }
            byte[] bytes = body.getBytes(UTF_8);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    private JsonArray handle(String path, JsonObject request)
            throws IOException, ExecutionException, InterruptedException {
        String topic = request.getString("topic");
        switch (path) {
            case "/read" -> {
                return read(topic, request.getInteger("partitions"));
            }
            case "/disturb" -> faults.disturb();
            case "/transact" -> transact(topic, request.getJsonArray("records"), request.getBoolean("commits"));
            case "/grow" ->
                admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(request.getInteger("partitions"))))
                        .all()
                        .get();
            case "/truncate" ->
                admin.deleteRecords(Map.of(
                                new TopicPartition(topic, request.getInteger("partition")),
                                RecordsToDelete.beforeOffset(request.getLong("offset"))))
                        .all()
                        .get();
            default -> throw new IllegalArgumentException("unknown operation " + path);
        }
        return new JsonArray();
    }

    private JsonArray read(String topic, int partitions) {
        JsonArray records = new JsonArray();
        for (var record : clients.readAll(
                topic,
                partitions,
                "isolation.level",
                "read_committed",
                "fetch.max.wait.ms",
                "20",
                "metric.reporters",
                "")) {
            Header sender = record.headers().lastHeader("tailrace.sender");
            records.add(new JsonObject()
                    .put("partition", record.partition())
                    .put("offset", record.offset())
                    .put("timestamp", record.timestamp())
                    .put("key", record.key())
                    .put("value", record.value())
                    .put("sender", sender == null ? null : new String(sender.value(), UTF_8)));
        }
        return records;
    }

    private void transact(String topic, JsonArray records, boolean commits) {
        try (var producer = clients.stringProducer("transactional.id", topic, "metric.reporters", "")) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < records.size(); i++) {
                JsonObject record = records.getJsonObject(i);
                producer.send(new ProducerRecord<>(
                        topic, record.getInteger("partition"), record.getString("key"), record.getString("value")));
            }
            producer.flush();
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
        // The markers follow the response, and the writes have settled only after them.
        TransactionState complete = commits ? TransactionState.COMPLETE_COMMIT : TransactionState.COMPLETE_ABORT;
        Eventually.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> admin.describeTransactions(List.of(topic))
                                .description(topic)
                                .get()
                                .state()
                        == complete);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.close();
        admin.close();
    }
}
