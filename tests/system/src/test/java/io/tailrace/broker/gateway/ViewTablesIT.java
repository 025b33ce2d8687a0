// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.client.RecordFormat.strings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.LiveTable;
import io.tailrace.client.TailraceClient;
import io.tailrace.protocol.view.ViewKeys;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tables on a view of a real node, over each transport. */
@Timeout(300)
final class ViewTablesIT {

    private static final String WINDOW =
            ",'filter':{'keyPrefix':'a/','json':{'open':true}},'orderBy':'-n','limit':2,'total':true";

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static KafkaProducer<String, String> producer;

    @BeforeAll
    static void start() {
        node = BrokerFixture.start(dir);
        producer = node.textProducer();
    }

    @AfterAll
    static void stop() {
        producer.close();
        node.close();
    }

    private static void createView(String name) {
        node.topic(name + "-source", 2);
        node.topic(name, 1, "view.source", name + "-source", "view.by", "tenant", "view.columns", "n,open");
    }

    /** @param tenant null deletes the row */
    private static void write(String view, int id, String tenant, boolean isOpen) throws Exception {
        producer.send(new ProducerRecord<>(
                        view + "-source",
                        "" + id,
                        tenant == null
                                ? null
                                : JsonObject.of("tenant", tenant, "n", id, "open", isOpen)
                                        .encode()))
                .get();
    }

    private static Socket socket() {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + node.httpPort() + "/v1/socket"));
        socket.send("{\"type\":\"hello\"}");
        return socket;
    }

    @Test
    void aRowWithSeveralPartiesIsShownOnceAndGetsAnAddedColumnWhileItsPageStaysOpen() throws Exception {
        node.topic("shared-source", 1);
        node.topic(
                "shared",
                1,
                "view.source",
                "shared-source",
                "view.by",
                "owner,guests.*",
                "view.columns",
                "owner,guests");
        share(1, "a", List.of("a", "b"));
        share(2, "b", List.of("a"));
        try (Socket all = socket();
                Socket guest = socket();
                Socket late = socket()) {
            ShownTable ofAll = ShownTable.of(all, "shared", ",'limit':5,'total':true");
            ShownTable ofGuests =
                    ShownTable.of(guest, "shared", ",'filter':{'keyPrefix':'guests,'},'limit':5,'total':true");
            ofAll.await("live", 2, List.of("owner,a/1", "owner,b/2"));
            ofGuests.await("live", 2, List.of("guests,a/1", "guests,a/2"));

            assertThat(TypedLine.run(
                                    node.address(),
                                    new byte[0],
                                    "views",
                                    "alter",
                                    "shared",
                                    "--add-columns",
                                    "n",
                                    "--wait")
                            .code())
                    .isZero();
            share(2, null, List.of("c", "a"));

            ofAll.await("live", 2, List.of("guests,c/2", "owner,a/1"));
            ofGuests.await("live", 2, List.of("guests,a/1", "guests,c/2"));
            ShownTable.of(late, "shared", ",'filter':{'json':{'n':1}},'limit':5,'total':true")
                    .await("live", 1, List.of("owner,a/1"));
        }
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(node.address()));
        try (LiveTable<String, String> table =
                client.consumer(strings(), strings()).table("shared")) {
            table.ready().await().indefinitely();
            assertThat(table.toMap()).containsOnlyKeys("owner,a/1", "guests,c/2");
        } finally {
            client.close().await().indefinitely();
            BrokerFixture.await(vertx.close());
        }
    }

    private static void share(int id, String owner, List<String> guests) throws Exception {
        String row = JsonObject.of("owner", owner, "guests", guests, "n", id).encode();
        producer.send(new ProducerRecord<>("shared-source", "" + id, row)).get();
    }

    @Test
    void aWindowFollowsItsViewOverEveryTransport() throws Exception {
        createView("all");
        for (int id = 1; id <= 7; id++) {
            write("all", id, "a", true);
        }
        PollingClient polling = new PollingClient(List.of(node.httpPort()));
        polling.send("{'type':'hello'}", ShownTable.open("all", WINDOW));
        URI events = URI.create(node.web() + "v1/topics/all/records?mode=table&orderBy=-n&limit=2&total=true&filter="
                + URLEncoder.encode("{\"keyPrefix\":\"a/\",\"json\":{\"open\":true}}", UTF_8));
        try (Socket socket = socket();
                Stream<String> lines = Http.CLIENT
                        .send(HttpRequest.newBuilder(events).build(), HttpResponse.BodyHandlers.ofLines())
                        .body()) {
            List<ShownTable> pages = List.of(
                    new ShownTable(() -> polling.next("rows")),
                    ShownTable.of(socket, "all", WINDOW),
                    ShownTable.of(lines));
            for (ShownTable page : pages) {
                page.await("live", 7, List.of("a/7", "a/6"));
            }

            write("all", 7, "b", true);
            write("all", 6, null, true);
            write("all", 5, "a", false);
            write("all", 1, "a", false);

            for (ShownTable page : pages) {
                page.await("live", 3, List.of("a/4", "a/3"));
            }
        }
    }

    private static JsonObject get(String topic, String path) throws Exception {
        return new JsonObject(Http.get(node.web() + "v1/topics/" + topic + path).body());
    }

    private static List<String> keys(JsonObject page) {
        return page.getJsonArray("rows").stream()
                .map(it -> ((JsonObject) it).getString("key"))
                .toList();
    }

    @Test
    void oneQueryListsTheCurrentRowsAndALiveTableContinuesFromIt() throws Exception {
        createView("once");
        for (int id = 1; id <= 5; id++) {
            write("once", id, "a", id % 2 == 0);
        }
        write("once", 4, null, true);
        String query = "/rows?orderBy=-n&limit=2&countBy=open&sum=n";
        Eventually.eventually(() -> assertThat(get("once", query).encode())
                .contains("\"total\":4,\"counts\":[{\"value\":false,\"count\":3},{\"value\":true,\"count\":1}]")
                .contains("\"sums\":{\"n\":\"11\"}", "\"partial\":false"));

        JsonObject first = get("once", query);
        String next = first.getString("next");
        JsonObject second = get("once", query + "&after=" + next);

        assertThat(keys(first)).containsExactly("a/5", "a/3");
        assertThat(keys(second)).containsExactly("a/2", "a/1");
        assertThat(second.getMap()).containsEntry("next", null).containsEntry("total", 4);
        assertThat(get("once", "/rows?limit=0").getMap()).containsEntry("total", 4);
        assertThat(get("once", "/rows?orderBy=n&after=" + next).getString("text"))
                .contains("another \"orderBy\"");
        for (String log : List.of("/records?limit=50&orderBy=-n", "/records?limit=50", "/records?last=50")) {
            assertThat(get("once", log).encode()).contains("use /v1/topics/once/rows");
        }
        URI events = URI.create(node.web() + "v1/topics/once/records?mode=table&orderBy=-n&total=true&until=" + next);
        try (Stream<String> lines = Http.CLIENT
                .send(HttpRequest.newBuilder(events).build(), HttpResponse.BodyHandlers.ofLines())
                .body()) {
            ShownTable pinned = ShownTable.of(lines);
            pinned.await("live", 4, List.of("a/5", "a/3"));
            write("once", 4, "a", true);
            write("once", 0, "a", true);
            pinned.await("live", 6, List.of("a/5", "a/4", "a/3"));
        }

        try (Admin admin = node.admin()) {
            admin.deleteTopics(List.of("once-source")).all().get();
        }
        Eventually.eventually(
                () -> assertThat(get("once", query).getBoolean("partial")).isTrue());
    }

    @Test
    void aPlainTopicTakesTheSameQueriesAndALargePageEndsEarly() throws Exception {
        node.topic("cities", 2, "cleanup.policy", "compact");
        List<String> cities = List.of("Zürich", "Berlin", "ZÜRICH-Nord", "Zürich");
        node.produce(
                4,
                i -> new ProducerRecord<>(
                        "cities",
                        "k" + i,
                        JsonObject.of("city", cities.get(i), "kg", 0.1, "pad", "-".repeat(800_000))
                                .encode()));

        JsonObject found = get("cities", "/rows?search=zurich&countBy=city&sum=kg&limit=0");
        JsonObject first = get("cities", "/rows");

        assertThat(found.encode())
                .contains(
                        "[{\"value\":\"ZÜRICH-Nord\",\"count\":1},{\"value\":\"Zürich\",\"count\":2}]",
                        "{\"kg\":\"0.3\"}");
        assertThat(keys(first)).containsExactly("k0", "k1", "k2");
        assertThat(keys(get("cities", "/rows?after=" + first.getString("next"))))
                .containsExactly("k3");
    }

    @Test
    void aTableWithoutALimitResumesWithOnlyItsChanges() throws Exception {
        createView("resumed");
        String own = ",'filter':{'keyPrefix':'a/'}";
        write("resumed", 1, "a", true);
        write("resumed", 2, "a", true);
        try (Socket first = socket();
                Socket second = socket()) {
            ShownTable page = ShownTable.of(first, "resumed", own);
            String token =
                    page.await("live", -1, List.of("a/1", "a/2")).getLast().getString("token");
            write("resumed", 2, "b", true);
            write("resumed", 3, "a", true);
            page.await("live", -1, List.of("a/1", "a/3"));

            List<JsonObject> frames = ShownTable.of(second, "resumed", own + ",'token':'" + token + "'")
                    .await("live", -1, List.of("a/3"));

            assertThat(frames).noneMatch(it -> it.containsKey("reset"));
            assertThat(frames.stream().flatMap(it -> it.getJsonArray("removed").stream()))
                    .containsExactly("a/2");
        }
    }

    @Test
    void aTableIsPartialWithoutItsSourceAndEndsWithItsView() throws Exception {
        createView("ending");
        try (Socket socket = socket();
                Admin admin = node.admin()) {
            ShownTable page = ShownTable.of(socket, "ending", WINDOW);
            page.await("live", 0, List.of());
            write("ending", 1, "a", true);
            page.await("live", 1, List.of("a/1"));

            admin.deleteTopics(List.of("ending-source")).all().get();
            page.await("partial", 1, List.of("a/1"));

            admin.deleteTopics(List.of("ending")).all().get();
            assertThat(socket.next("err").getString("code")).isEqualTo("unknown-topic");
        }
    }

    @Test
    void reservedKeysAreHiddenOnlyInAView() throws Exception {
        createView("own");
        node.topic("plain", 1);
        try (Socket ofView = subscribe("own");
                Socket ofPlain = subscribe("plain")) {
            // The view writes its position between these rows.
            for (int id = 1; id <= 2; id++) {
                write("own", id, "a", true);
                assertThat(ofView.values(1)).containsExactly("{\"n\":" + id + ",\"open\":true}");
            }
            producer.send(new ProducerRecord<>("plain", ViewKeys.RESERVED + "position", "ordinary"))
                    .get();
            assertThat(ofPlain.values(1)).containsExactly("ordinary");
        }
        try (Socket late = subscribe("own")) {
            assertThat(late.values(2)).allMatch(it -> it.contains("open"));
        }
        HttpRequest events = HttpRequest.newBuilder(URI.create(node.web() + "v1/topics/own/records?from=earliest"))
                .header("accept", "text/event-stream")
                .build();
        try (Stream<String> lines =
                Http.CLIENT.send(events, HttpResponse.BodyHandlers.ofLines()).body()) {
            assertThat(lines.takeWhile(it -> !it.contains("\"a/2\"")).toList())
                    .anyMatch(it -> it.contains("\"a/1\""))
                    .noneMatch(it -> it.contains("tailrace.view"));
        }
        assertThat(Http.get(node.web() + "v1/topics/plain/records?last=1").body())
                .contains("ordinary");
    }

    private static Socket subscribe(String topic) {
        Socket socket = socket();
        socket.send(JsonObject.of(
                        "type",
                        "sub",
                        "id",
                        1,
                        "topic",
                        topic,
                        "from",
                        "earliest",
                        "credit",
                        JsonObject.of("records", 100, "bytes", 100_000))
                .encode());
        return socket;
    }

    @Test
    void aNodeWithoutAnAuthorizerRefusesAClaim() {
        assertThatThrownBy(() -> node.topic(
                        "open", 1, "view.source", "s", "view.by", "tenant", "view.columns", "n", "view.claim", "org"))
                .hasStackTraceContaining("authorizer.class.name");
    }

    @Test
    void aQueryThatCannotMatchGetsAnErrorInsteadOfNoRows() throws Exception {
        createView("odd");
        write("odd", 1, "a", true);
        Map<String, String> mistakes = Map.of(
                ",'orderBy':'m'", "no column \"m\"; it has n, open",
                ",'filter':{'json':{'tenant':'a'}}", "no column \"tenant\"",
                ",'filter':{'keyJson':{'id':1}}", "test the columns",
                ",'filter':{'json':{'n':{'gt':'2027-01-01'}}}", "the field is a number");
        try (Socket good = socket();
                Socket socket = socket()) {
            ShownTable.of(good, "odd", "").await("live", -1, List.of("a/1"));
            for (Map.Entry<String, String> mistake : mistakes.entrySet()) {
                socket.send(ShownTable.open("odd", mistake.getKey()));
                assertThat(socket.next("rows", "err").getString("text")).contains(mistake.getValue());
            }
        }
    }
}
