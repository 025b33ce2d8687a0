// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.gateway.PollingClient;
import io.tailrace.broker.gateway.ShownTable;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.broker.gateway.TokenRulesIT;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Memberships from a view, at the node that leads it and at another. The routes and frames come from the code. The simulation
 * checks the five seconds.
 */
@Tag("cluster")
@Timeout(300)
final class MembersIT {

    private static final String TITLE = "of-berlin";
    private static final List<String> BERLIN = List.of("berlin/1");
    private static final List<Integer> PORTS = List.of(FreePorts.one(), FreePorts.one());
    private static final Map<Integer, List<Integer>> AT_FIRST_NODE = Map.of(0, List.of(1));

    @TempDir
    static Path dir;

    private static Issuer pages;
    private static Issuer console;
    private static ClusterProcesses cluster;
    private static Admin admin;
    private static KafkaProducer<String, String> producer;

    @BeforeAll
    static void start() throws Exception {
        pages = new Issuer();
        console = new Issuer();
        cluster = new ClusterProcesses(dir, PORTS.size());
        for (int node = 1; node <= PORTS.size(); node++) {
            cluster.start(
                    node,
                    Stream.of(
                                    "http.port=" + PORTS.get(node - 1),
                                    "http.authentication=oidc",
                                    "http.oidc.issuer=" + console.url("/"),
                                    "http.oidc.client.id=" + Issuer.AUDIENCE,
                                    "sasl.enabled.mechanisms=OAUTHBEARER,SCRAM-SHA-512",
                                    "sasl.oauthbearer.jwks.endpoint.url=" + pages.url("/keys"),
                                    "sasl.oauthbearer.expected.issuer=" + pages.url("/"),
                                    "sasl.oauthbearer.expected.audience=" + Issuer.AUDIENCE,
                                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                    "super.users=User:ANONYMOUS;Group:admins")
                            .flatMap(it -> Stream.of(it.split("=", 2)))
                            .toArray(String[]::new));
        }
        PORTS.forEach(cluster::awaitHttp);
        admin = cluster.admin();
        producer = cluster.clients().stringProducer();
        StockClients.createTopics(admin, new NewTopic("shipments", AT_FIRST_NODE));
        write("shipments", "1", "{'depot':'berlin','title':'" + TITLE + "'}");
        write("shipments", "2", "{'depot':'paris','title':'of-paris'}");
    }

    @AfterAll
    static void stop() {
        producer.close();
        admin.close();
        cluster.close();
        pages.close();
        console.close();
    }

    /** Creates a view, its members view NAME-crews, and that one's source NAME-members. */
    private static void createViews(String name) throws Exception {
        StockClients.createTopics(
                admin,
                new NewTopic(name + "-members", AT_FIRST_NODE),
                crews(name, name + "-members"),
                new NewTopic(name, Map.of(0, List.of(2)))
                        .configs(Map.of(
                                "view.source", "shipments",
                                "view.by", "depot",
                                "view.columns", "title",
                                "view.members", name + "-crews",
                                "view.staff", "support")));
        for (int port : PORTS) {
            cluster.eventually(() ->
                    assertThat(list(port, token("sam", "support"), name).body()).contains(TITLE, "of-paris"));
        }
    }

    private static NewTopic crews(String name, String source) {
        return new NewTopic(name + "-crews", AT_FIRST_NODE)
                .configs(Map.of("view.source", source, "view.by", "user", "view.columns", "depot"));
    }

    private static void write(String topic, String key, String json) throws Exception {
        producer.send(new ProducerRecord<>(topic, key, json == null ? null : json.replace('\'', '"')))
                .get();
    }

    private static String token(String user, String... groups) {
        JwtClaims claims = pages.claims(user);
        claims.setClaim("groups", List.of(groups));
        return pages.signed(claims);
    }

    private static HttpRequest.Builder request(int port, String token, String route, String body) {
        String[] words = route.split(" ", 2);
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words[1]))
                .headers("authorization", "Bearer " + token, "content-type", "application/json")
                .method(
                        words[0],
                        HttpRequest.BodyPublishers.ofString(words[0].startsWith("P") ? body.replace('\'', '"') : ""));
    }

    private static HttpResponse<String> list(int port, String token, String view) throws Exception {
        return Http.send(request(port, token, "GET /v1/topics/" + view + "/records?last=9", ""));
    }

    private static Socket socket(int port, String token) throws Exception {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + port + "/v1/socket"));
        socket.send(JsonObject.of("type", "hello", "token", token).encode());
        socket.next("welcome");
        return socket;
    }

    /** The connections of one test. */
    private static final class Connections implements AutoCloseable {
        private final List<Runnable> closers = new ArrayList<>();
        private final List<ShownTable> tables = new ArrayList<>();

        /** Opens a table at each node over each transport. */
        void openTables(String token, String view) throws Exception {
            for (int port : PORTS) {
                tables.add(ShownTable.of(open(port, token), view, ",'total':true"));
                tables.add(ShownTable.of(events(port, token, view + "/records?mode=table&total=true")));
                PollingClient polling = new PollingClient(List.of(port));
                polling.send("{'type':'hello','token':'" + token + "'}", ShownTable.open(view, ",'total':true"));
                tables.add(new ShownTable(() -> polling.next("rows")));
            }
        }

        Socket open(int port, String token) throws Exception {
            Socket socket = socket(port, token);
            closers.add(socket::close);
            return socket;
        }

        Stream<String> events(int port, String token, String path) throws Exception {
            Stream<String> lines = Http.CLIENT
                    .send(
                            request(port, token, "GET /v1/topics/" + path, "").build(),
                            HttpResponse.BodyHandlers.ofLines())
                    .body();
            closers.add(lines::close);
            return lines;
        }

        void await(String state, List<String> keys) throws Exception {
            for (ShownTable table : tables) {
                assertThat(table.await(state, keys.size(), keys).toString()).doesNotContain("of-paris");
            }
        }

        @Override
        public void close() {
            closers.forEach(Runnable::run);
        }
    }

    /** Returns the routes that give the row of Berlin at a node. */
    private static Set<String> serving(int port, String token, String view, Set<String> routes) throws Exception {
        Set<String> serving = new TreeSet<>();
        for (String route : routes) {
            String query = route.endsWith("/records") ? "?last=9" : route.endsWith("/value") ? "?key=berlin/1" : "";
            String answer = Http.send(request(port, token, route.replaceAll(":\\w+|\\*", view) + query, "{}"))
                    .body();
            assertThat(answer).as(route).doesNotContain("of-paris");
            if (answer.contains(TITLE)) {
                serving.add(route);
            }
        }
        return serving;
    }

    /** No frame that names a key of the lost tenant opens anything, except a table, which stays empty. */
    private static void checkFrames(int port, String token, String view) throws Exception {
        for (Map.Entry<String, String> frame : TokenRulesIT.frames().entrySet()) {
            String text = frame.getKey().replace("news", view).replace("'k'", "'berlin/1'");
            if (text.contains(view) && !text.contains("batches")) {
                try (Socket socket = socket(port, token)) {
                    socket.send(text.replace('\'', '"'));
                    socket.send("{\"type\":\"ping\"}");
                    JsonObject answer = socket.next(frame.getValue(), "err");
                    assertThat(answer.encode()).as(text).doesNotContain(TITLE);
                    if (text.contains("berlin") && !text.contains("'table'")) {
                        assertThat(answer.getString("code")).as(text).isIn("not-authorized", "unavailable");
                    }
                }
            }
        }
    }

    @Test
    void everyRouteAndTransportOfEveryNodeFollowsAMembership() throws Exception {
        createViews("board");
        String ann = token("ann");
        Set<String> routes = new TreeSet<>(TokenRulesIT.httpRoutes());
        routes.removeIf(it -> it.matches("HEAD .*|.*\\.(js|ts|json)|.* /log(in|out)"));
        write("board-members", "1", "{'user':'anna','depot':'paris'}");
        write("board-members", "3", "{'user':'carl','depot':'berlin'}");
        for (int port : PORTS) {
            cluster.eventually(() -> assertThat(serving(port, token("carl"), "board", routes))
                    .contains(
                            "GET /v1/topics/:topic/records",
                            "GET /v1/topics/:topic/value",
                            "GET /v1/topics/:topic/rows",
                            "POST /v1/topics/:topic/search"));
        }
        try (Connections open = new Connections()) {
            open.openTables(ann, "board");
            open.await("live", List.of());
            cluster.eventually(
                    () -> assertThat(list(PORTS.getLast(), ann, "board").body()).startsWith("{\"records\":[]"));
            assertThat(cluster.outputs()).contains("opens nothing in board: ");

            write("board-members", "2", "{'user':'ann','depot':'berlin'}");
            open.await("live", BERLIN);
            List<Socket> subscribers = new ArrayList<>();
            List<Stream<String>> streams = new ArrayList<>();
            for (int port : PORTS) {
                subscribers.add(open.open(port, ann));
                subscribers.getLast().send(ShownTable.open("board", "").replace("table", "sub"));
                subscribers.getLast().next("subbed");
                streams.add(open.events(port, ann, "board/records"));
            }

            write("board-members", "2", null);
            open.await("live", List.of());
            for (Socket subscriber : subscribers) {
                assertThat(subscriber.next("err").getString("code")).isIn("not-authorized", "unavailable");
            }
            streams.forEach(lines -> assertThat(lines.toList()).contains("retry: 0"));
            for (int port : PORTS) {
                assertThat(serving(port, ann, "board", routes)).isEmpty();
                checkFrames(port, ann, "board");
            }
        }
    }

    @Test
    void aTableKeepsItsSearchWhenItsReaderGainsTenants() throws Exception {
        createViews("found");
        String eve = token("eve");
        int port = PORTS.getFirst();
        try (Connections open = new Connections()) {
            List<ShownTable> tables = List.of(
                    ShownTable.of(open.open(port, eve), "found", ",'total':true,'search':'of-paris'"),
                    ShownTable.of(open.events(port, eve, "found/records?mode=table&total=true&search=of-paris")));
            for (ShownTable table : tables) {
                table.await("live", 0, List.of());
            }

            write("found-members", "1", "{'user':'eve','depot':'berlin'}");
            write("found-members", "2", "{'user':'eve','depot':'paris'}");

            for (ShownTable table : tables) {
                assertThat(table.await("live", 1, List.of("paris/2")).toString())
                        .doesNotContain(TITLE);
            }
        }
    }

    @Test
    void aHaltedOrDeletedMembersViewOpensNothingAndANewOneOnlyItsOwnRows() throws Exception {
        createViews("plan");
        String bob = token("bob");
        write("plan-members", "1", "{'user':'bob','depot':'berlin'}");
        try (Connections open = new Connections()) {
            open.openTables(bob, "plan");
            open.await("live", BERLIN);

            write("plan-members", null, "{'user':'bob','depot':'a record without a key halts the view'}");
            open.await("partial", List.of());
            for (int port : PORTS) {
                assertThat(list(port, bob, "plan").statusCode()).isEqualTo(503);
                ShownTable.of(open.open(port, bob), "plan", ",'total':true").await("partial", 0, List.of());
            }

            admin.deleteTopics(List.of("plan-crews")).all().get();
            StockClients.createTopics(admin, new NewTopic("others", AT_FIRST_NODE), crews("plan", "others"));
            open.await("live", List.of());
            write("others", "1", "{'user':'bob','depot':'berlin'}");
            open.await("live", BERLIN);

            admin.deleteTopics(List.of("plan-crews")).all().get();
            open.await("partial", List.of());
        }
    }

    @Test
    void nobodyButAnAdministratorOrAServiceDecidesAboutMemberships() throws Exception {
        createViews("desk");
        int port = PORTS.getFirst();
        write("desk-members", "1", "{'user':'eve','depot':'berlin'}");
        cluster.eventually(
                () -> assertThat(list(port, token("eve"), "desk").body()).contains(TITLE));
        assertThat(list(port, console.token("eve"), "desk").statusCode())
                .as("a user of the same name at another issuer")
                .isEqualTo(403);

        allow("Group:devs", AclOperation.ALL, "desk-members");
        allow("Group:devs", AclOperation.ALL, "desk-crews");
        allow("Group:devs", AclOperation.ALTER_CONFIGS, "desk");
        String dev = token("eve", "devs");
        cluster.eventually(() -> assertThat(send(dev, "PATCH /v1/admin/views/desk", "{'types':{'title':'text'}}"))
                .startsWith("200"));
        assertThat(list(port, dev, "desk").statusCode())
                .as("a user who could write its own memberships")
                .isEqualTo(403);
        assertThat(cluster.outputs()).contains("may write to desk-members");
        for (String change : List.of("{'members':'desk-crews'}", "{'members':null}", "{'staff':['devs']}")) {
            assertThat(send(dev, "PATCH /v1/admin/views/desk", change)).startsWith("403");
        }

        String root = token("root", "admins");
        assertThat(send(root, "PATCH /v1/admin/views/desk", "{'members':'desk-crews:city'}"))
                .contains("has no column city");
        allow("User:*", AclOperation.WRITE, "desk-members");
        cluster.eventually(() -> assertThat(send(root, "PATCH /v1/admin/views/desk", "{'members':'desk-crews'}"))
                .contains("every user may write memberships"));

        assertThat(send(dev, "DELETE /v1/admin/views/desk-crews", "")).startsWith("20");
        String again = "{'name':'desk-crews','source':'desk-members','by':'user','columns':['depot'],'check':false}";
        assertThat(send(dev, "POST /v1/admin/views", again)).startsWith("403").contains("takes its memberships");
    }

    private static String send(String token, String route, String body) throws Exception {
        HttpResponse<String> response = Http.send(request(PORTS.getFirst(), token, route, body));
        return response.statusCode() + " " + response.body();
    }

    private static void allow(String principal, AclOperation operation, String topic) throws Exception {
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                        new AccessControlEntry(principal, "*", operation, AclPermissionType.ALLOW))))
                .all()
                .get();
    }
}
