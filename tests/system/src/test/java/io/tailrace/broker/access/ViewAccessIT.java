// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeParts;
import io.tailrace.broker.gateway.ShownTable;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.broker.gateway.TokenIssuer;
import io.tailrace.broker.gateway.TokenRulesIT;
import io.tailrace.broker.net.RawClient;
import io.tailrace.broker.records.StatefulTopics;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.schemas.registry.RegistryApi;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The tenant {@code acme} tries every route, frame and Kafka API on a view and its source. The operations come from the code. No answer may
 * have a word of the tenant {@code globex}, of the hidden column, or of the view's reserved records.
 */
@Timeout(300)
final class ViewAccessIT {

    private static final String RESERVED = "tailrace.view";
    private static final String[] SECRETS = {"globex", "salary", "hush-hush", RESERVED};
    private static final List<String> TOPICS = List.of("tickets", "source");
    private static final String OWN = "own-title";

    @TempDir
    static Path dir;

    private static Issuer issuer;
    private static BrokerFixture node;
    private static Admin admin;
    private static String root;
    private static String byClaim;
    private static String byKeys;
    private static String reservedKeys;
    private static String allKeys;
    private static String partsOfTenants;
    private static int browserPort;

    @BeforeAll
    static void start() throws Exception {
        issuer = new Issuer();
        browserPort = FreePorts.one();
        node = BrokerFixture.start(
                dir,
                Stream.of(
                                "listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                                "sasl.enabled.mechanisms=OAUTHBEARER,SCRAM-SHA-512",
                                "sasl.oauthbearer.jwks.endpoint.url=" + issuer.url("/keys"),
                                "sasl.oauthbearer.expected.issuer=" + issuer.url("/"),
                                "sasl.oauthbearer.expected.audience=" + Issuer.AUDIENCE,
                                "http.authentication=oidc",
                                "http.oidc.issuer=" + issuer.url("/"),
                                "http.oidc.client.id=" + Issuer.AUDIENCE,
                                "http.browser.port=" + browserPort,
                                "listener.name.sasl_plaintext.sasl.oauthbearer.expected.audience=kafka",
                                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                "super.users=User:ANONYMOUS;User:root;User:backend",
                                "user.logins=oauth:root")
                        .flatMap(it -> Stream.of(it.split("=", 2)))
                        .toArray(String[]::new));
        admin = node.admin();
        node.topic("source", 1);
        node.produce(
                6,
                i -> i == 0
                        ? row("source", "1", "acme", OWN)
                        : i == 5
                                ? new ProducerRecord<>("source", "globex-1", null)
                                : row("source", "globex-" + i, i == 4 ? null : i == 3 ? "acme/1" : "globex", "globex"));
        createView("tickets", "source");
        rule("Group:support", AclOperation.READ, ResourceType.GROUP, "*", AclPermissionType.ALLOW);
        root = token("root", null, "admins");
        byClaim = token("ann", "acme", "support");
        TokenIssuer backend = TokenIssuer.of(node);
        byKeys = backend.token("{'name':'ann','topics':['tickets'],'access':'read','keys':['acme/*']}");
        reservedKeys = backend.token("{'name':'eve','topics':['tick*'],'access':'read','keys':['\\u0000*']}");
        allKeys = backend.token("{'name':'eve','topics':['tickets'],'access':'read','keys':['*']}");
        // The route sees no view in a prefix of topics, so these entries reach the readers.
        partsOfTenants = backend.token("{'name':'eve','topics':['tick*'],'access':'read','keys':['acme*','g*','/*']}");
        assertThat(backend.tryPost("/v1/tokens", "{'topics':['tickets'],'access':'read','keys':['acme']}")
                        .body())
                .contains("TENANT/*");
        try (Socket socket = socket(root)) {
            ShownTable.of(socket, "tickets", "")
                    .await("live", -1, List.of("/globex-4", "acme%2F1/globex-3", "acme/1", "globex/globex-2"));
        }
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
        issuer.close();
    }

    private static ProducerRecord<String, String> row(String topic, String id, String tenant, String title) {
        ProducerRecord<String, String> record = new ProducerRecord<>(
                topic,
                id,
                new JsonObject()
                        .put("tenant", tenant)
                        .put("title", title)
                        .put("salary", "hush-hush")
                        .encode());
        record.headers().add("salary", "hush-hush".getBytes(UTF_8));
        return record;
    }

    private static void createView(String name, String source) {
        node.topic(
                name,
                1,
                "view.source",
                source,
                "view.by",
                "tenant",
                "view.columns",
                "title",
                "view.claim",
                "org_id",
                "view.group",
                "support");
    }

    private static void rule(
            String principal, AclOperation operation, ResourceType type, String name, AclPermissionType permission)
            throws Exception {
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(type, name, PatternType.LITERAL),
                        new AccessControlEntry(principal, "*", operation, permission))))
                .all()
                .get();
    }

    private static String token(String user, Object tenant, String group) {
        JwtClaims claims = issuer.claims(user);
        claims.setClaim("org_id", tenant);
        claims.setClaim("groups", List.of(group));
        claims.setAudience(Issuer.AUDIENCE, "kafka");
        return issuer.signed(claims);
    }

    @Test
    void onlyItsOwnerResumesTheProducerOfAProvidersUser() throws Exception {
        node.topic("notes", 1);
        rule("Group:writers", AclOperation.WRITE, ResourceType.TOPIC, "notes", AclPermissionType.ALLOW);
        String producer;
        try (Socket ann = session("ann", "5f0c5b1e9d2a4c77", JsonObject.of())) {
            ann.send(JsonObject.of("type", "pub", "seq", 1, "topic", "notes", "value", "once")
                    .encode());
            producer = ann.next("producer").getString("producer");
        }
        JsonObject claim = JsonObject.of("producer", producer);

        try (Socket eve = session("eve", "6f0c5b1e9d2a4c77", claim);
                Socket ann = session("ann", "6f0c5b1e9d2a4c77", claim)) {
            assertThat(eve.next("welcome").getBoolean("resumed")).isFalse();
            assertThat(ann.next("welcome").getBoolean("resumed")).isTrue();
        }
    }

    private static Socket session(String user, String id, JsonObject more) throws Exception {
        Socket socket = Socket.open(
                Http.CLIENT, URI.create("ws://127.0.0.1:" + browserPort + "/v1/socket"), "tailrace.v1.json");
        socket.send(JsonObject.of("type", "hello", "session", id, "token", token(user, "acme", "writers"))
                .mergeIn(more)
                .encode());
        return socket;
    }

    private static Socket socket(String token) throws Exception {
        return socket(token, "tailrace.v1.json");
    }

    private static Socket socket(String token, String protocol) throws Exception {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + browserPort + "/v1/socket"), protocol);
        socket.send(JsonObject.of("type", "hello", "token", token).encode());
        assertThat(socket.next().getString("type")).isEqualTo("welcome");
        return socket;
    }

    private static HttpRequest.Builder request(int port, String token, String route, String body) {
        String[] words = route.split(" ", 2);
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words[1]))
                .headers("authorization", "Bearer " + token, "content-type", "application/json")
                .method(
                        words[0],
                        HttpRequest.BodyPublishers.ofString(words[0].startsWith("P") ? body.replace('\'', '"') : ""));
    }

    @Test
    void noRouteOfAnyPortShowsMoreThanTheTenantsRows() throws Exception {
        Set<String> routes = new TreeSet<>(TokenRulesIT.httpRoutes());
        routes.addAll(new RegistryApi(null, 0, () -> "").routes());
        routes.removeIf(it -> it.matches("HEAD .*|.*\\.(js|ts|json)")); // Files are the same for everybody.
        Set<String> serving = new TreeSet<>();
        for (String token : List.of(byClaim, byKeys, reservedKeys, partsOfTenants)) {
            for (String route : routes) {
                for (int port : route.contains(" /v1/topics/")
                        ? List.of(node.httpPort(), browserPort)
                        : List.of(node.httpPort())) {
                    for (String request : requests(route)) {
                        String body =
                                route.contains("view") ? "{'name':'mine','source':'source','columns':['title']}" : "{}";
                        String answer =
                                Http.send(request(port, token, request, body)).body();
                        assertThat(answer).as(request).doesNotContain(SECRETS);
                        if (answer.contains(OWN)) {
                            serving.add(route);
                        }
                    }
                }
            }
        }
        assertThat(serving)
                .containsExactly(
                        "GET /v1/topics/:topic/records",
                        "GET /v1/topics/:topic/rows",
                        "GET /v1/topics/:topic/value",
                        "POST /v1/topics/:topic/rows",
                        "POST /v1/topics/:topic/search");
        for (String path : List.of("/v1/admin/topics/tickets", "/metrics")) {
            assertThat(Http.send(request(node.httpPort(), byClaim, "GET " + path, ""))
                            .statusCode())
                    .as("the counts of %s", path)
                    .isEqualTo(403);
        }
    }

    private static Set<String> requests(String route) {
        List<String> queries = route.endsWith("/records")
                ? List.of("?last=100", "?from=earliest&limit=100")
                : route.matches(".*/(value|presence)") ? List.of("?key=acme/1", "?key=globex/globex-2") : List.of("");
        return TOPICS.stream()
                .flatMap(topic -> queries.stream().map(query -> route.replaceAll(":\\w+|\\*", topic) + query))
                .collect(Collectors.toSet());
    }

    /** Two views differ only in another tenant's rows and in hidden columns, so a tenant must get the same answers from both. */
    @Test
    void noQueryTellsOfOtherTenantsOrHiddenColumns() throws Exception {
        for (String name : List.of("crowded", "lonely")) {
            node.topic(name + "-rows", 1);
            createView(name, name + "-rows");
        }
        int others = Totals.MAX_GROUPS + 1;
        node.produce(others, i -> row("crowded-rows", "g" + i, "globex", "" + (i + 100)));
        node.produce(2, i -> row("crowded-rows", "" + i, "acme", "" + (i + 1)));
        node.produce(
                2,
                i -> new ProducerRecord<>(
                        "lonely-rows",
                        "" + i,
                        JsonObject.of("tenant", "acme", "title", "" + (i + 1)).encode()));
        for (String name : List.of("crowded", "lonely")) {
            Eventually.eventually(() -> assertThat(query(byClaim, name, "{}").getMap())
                    .containsEntry("total", 2)
                    .containsEntry("partial", false));
        }
        assertThat(query(root, "crowded", "{'countBy':'title'}").getString("code"))
                .isEqualTo("too-large");

        for (String body : List.of(
                "{'countBy':'title','orderBy':'title','limit':2}",
                "{'sum':'title'}",
                "{'orderBy':'-title','limit':1}",
                "{'search':'hush'}",
                "{'search':'100'}",
                "{'search':'h','searchIn':'*'}",
                "{'search':'h','searchIn':'salary'}",
                "{'countBy':'salary'}",
                "{'sum':'salary'}",
                "{'orderBy':'salary'}",
                "{'filter':{'or':[{},{'json':{'title':'100'}}]}}",
                "{'filter':{'or':[{'json':{'salary':'hush-hush'}}]}}",
                "{'filter':{'or':[{'json':{'*':'hush-hush'}}]}}",
                "{'filter':{'or':[{'headers':{'salary':'hush-hush'}}]}}",
                "{'filter':{'or':[{'keyPrefix':'globex/'}]}}")) {
            Eventually.eventually(() -> assertThat(comparable(query(byClaim, "crowded", body)))
                    .as(body)
                    .isEqualTo(comparable(query(byClaim, "lonely", body))));
        }
        String foreign = query(root, "crowded", "{'orderBy':'-$key','limit':1}").getString("next");
        JsonObject continued = query(byClaim, "crowded", "{'orderBy':'-$key','after':'" + foreign + "'}");
        assertThat(continued.getJsonArray("rows")).hasSize(2);
        assertThat(continued.encode()).doesNotContain(SECRETS);
    }

    private static JsonObject query(String token, String view, String body) throws Exception {
        return new JsonObject(Http.send(request(browserPort, token, "POST /v1/topics/" + view + "/rows", body))
                .body());
    }

    /** Removes the positions and times of rows, and the hash with which a cursor begins. */
    private static String comparable(JsonObject response) {
        return response.encode().replaceAll("\"(offset|timestamp)\":\\d+|\"next\":\"[^\"]{11}", "");
    }

    @Test
    void noFrameShowsMoreThanTheTenantsRows() throws Exception {
        for (String token : List.of(byClaim, byKeys)) {
            for (Map.Entry<String, String> frame : TokenRulesIT.frames().entrySet()) {
                for (String topic : TOPICS) {
                    String text = frame.getKey().replace("news", topic).replace("'k'", "'globex/globex-2'");
                    try (Socket socket =
                            socket(token, text.contains("batches") ? "tailrace.v1.bin" : "tailrace.v1.json")) {
                        socket.send(text.replace('\'', '"'));
                        socket.send("{\"type\":\"ping\"}");
                        JsonObject answer = socket.next(frame.getValue(), "err");
                        assertThat(answer.encode()).as(text).doesNotContain(SECRETS);
                        assertThat("not-authorized".equals(answer.getString("code")))
                                .as("%s: %s", text, answer)
                                .isEqualTo(text.matches(".*(source|globex|group|batches).*"));
                    }
                }
            }
        }
    }

    @Test
    void changesCountsAndResumedTablesStayWithinTheTenant() throws Exception {
        node.topic("moves", 1);
        createView("moving", "moves");
        node.produce(
                2, i -> row("moves", i == 0 ? "globex-1" : "1", i == 0 ? "globex" : "acme", i == 0 ? "globex" : OWN));
        try (Socket live = socket(byClaim);
                Socket resumed = socket(byClaim);
                Socket replay = socket(byClaim)) {
            ShownTable page = ShownTable.of(live, "moving", ",'total':true");
            List<JsonObject> frames = new ArrayList<>(page.await("live", 1, List.of("acme/1")));
            String token = frames.getLast().getString("token");
            node.produce(
                    4,
                    List.of(
                            new ProducerRecord<String, String>("moves", "globex-1", null),
                            row("moves", "1", "globex", "globex"),
                            row("moves", "2", "globex", "globex"),
                            row("moves", "2", "acme", OWN))::get);

            frames.addAll(page.await("live", 1, List.of("acme/2")));
            frames.addAll(ShownTable.of(resumed, "moving", ",'total':true,'token':'" + token + "'")
                    .await("live", 1, List.of("acme/2")));
            frames.addAll(replayUntil(replay, "moving", "acme/2"));

            assertThat(frames.toString()).doesNotContain(SECRETS);
            assertThat(frames).allMatch(it -> it.getLong("total", 0L) <= 1);
            assertThat(Base64.getUrlDecoder().decode(token))
                    .as("a version, a hash of the query, and one position")
                    .hasSize(12);
            try (Socket all = socket(root)) {
                assertThat(replayUntil(all, "moving", "acme/2").toString())
                        .contains("globex")
                        .doesNotContain(RESERVED);
            }
        }
    }

    private static List<JsonObject> replayUntil(Socket socket, String topic, String key) throws Exception {
        socket.send(ShownTable.open(topic, ",'from':'earliest'").replace("table", "sub"));
        List<JsonObject> frames = new ArrayList<>();
        while (!frames.toString().contains(key)) {
            frames.add(socket.next());
        }
        return frames;
    }

    @Test
    void noReaderOfTheGatewayGetsAReservedRecord() throws Exception {
        String key = StatefulTopics.stored(node, "tickets").getLast().key();
        assertThat(key).contains(RESERVED);
        for (String token : List.of(root, allKeys)) {
            for (String route : List.of(
                    "GET /records?last=100", "POST /search", "GET /value?key=" + URLEncoder.encode(key, UTF_8))) {
                Eventually.eventually(() -> assertThat(
                                Http.send(request(browserPort, token, route.replace(" ", " /v1/topics/tickets"), "{}"))
                                        .body())
                        .as(route)
                        .startsWith("{\"record")
                        .doesNotContain(RESERVED));
            }
        }
        try (Socket socket = socket(root, "tailrace.v1.bin")) {
            socket.send(JsonObject.of("type", "sub", "id", 1, "topic", "tickets", "format", "batches")
                    .encode());
            assertThat(socket.next().getString("code")).isEqualTo("unsupported");
        }
    }

    @Test
    void theSameTokenReadsNothingThroughKafkasProtocol() throws Exception {
        for (String topic : TOPICS) {
            Uuid id = admin.describeTopics(List.of(topic))
                    .allTopicNames()
                    .get()
                    .get(topic)
                    .topicId();
            AnyRequest any = new AnyRequest(topic, id, ConfigResource.Type.TOPIC.id());
            ApiVersionsResponseData advertised;
            try (RawClient control = login(root)) {
                assertThat(ask(control, ApiKeys.FETCH, (short) 13, any)).contains("globex", OWN);
                advertised = call(control, 0, new ApiVersionsRequestData(), new ApiVersionsResponseData());
            }
            assertThat(advertised.apiKeys()).hasSizeGreaterThan(50);
            for (ApiVersionsResponseData.ApiVersion api : advertised.apiKeys()) {
                ApiKeys key = ApiKeys.forId(api.apiKey());
                for (short version : new TreeSet<>(
                        List.of((short) Math.max(api.minVersion(), key.oldestVersion()), api.maxVersion()))) {
                    try (RawClient client = login(byClaim)) {
                        assertThat(ask(client, key, version, any))
                                .as("%s %d", key, version)
                                .doesNotContain(SECRETS)
                                .doesNotContain(OWN, "org_id");
                    }
                }
            }
            try (RawClient client = login(byClaim)) {
                for (byte type = Byte.MAX_VALUE; type > 0; type--) { // Commands ask for their own types of resources.
                    assertThat(ask(client, ApiKeys.DESCRIBE_CONFIGS, (short) 4, new AnyRequest(topic, id, type)))
                            .as("type %d", type)
                            .doesNotContain(SECRETS)
                            .doesNotContain(OWN, "org_id");
                }
            }
        }
    }

    private static String ask(RawClient client, ApiKeys api, short version, AnyRequest any) throws IOException {
        client.send(api, version, 1, any.of(api, version));
        return UTF_8.decode(client.receive()).toString();
    }

    private static <T extends ApiMessage> T call(RawClient client, int version, ApiMessage request, T response)
            throws IOException {
        client.send(ApiKeys.forId(request.apiKey()), version, 1, request);
        return client.receive(ApiKeys.forId(request.apiKey()), version, 1, response);
    }

    private static RawClient login(String token) throws IOException {
        RawClient client = new RawClient(node.broker().ports().get("SASL_PLAINTEXT"));
        call(client, 1, new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"), new SaslHandshakeResponseData());
        byte[] bearer = ("n,,\1auth=Bearer " + token + "\1\1").getBytes(UTF_8);
        assertThat(call(
                                client,
                                1,
                                new SaslAuthenticateRequestData().setAuthBytes(bearer),
                                new SaslAuthenticateResponseData())
                        .sessionLifetimeMs())
                .isPositive();
        return client;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {}                                  |
                    {'o.id':null}                       |
                    {'o.id':''}                         |
                    {'o.id':[]}                         |
                    {'o.id':true}                       |
                    {'o.id':{'a':1}}                    |
                    {'o.id':1e999999999}                |
                    {'o.id':['',null,['b'],'a']}        | a/
                    {'o.id':[1,'1',1.0,'01']}           | 01/ 1/
                    {'o.id':['*','a/','%2A']}           | %252A/ %2A/ a%2F/
                    {'o':{'id':1541815603606036481.0}}  | 1541815603606036481/
                    """)
    void anOddClaimOpensOnlyTheTenantsThatItSpells(String claims, String prefixes) {
        ViewDefinition view = ViewDefinition.of(
                        Map.of("view.source", "s", "view.columns", "n", "view.by", "t", "view.claim", "o.id"))
                .orElseThrow();
        assertThat(TokenClaims.tenants(view, TokenClaims.parse(claims.replace('\'', '"')), Map.of())
                        .keys())
                .isEqualTo(KeyScope.of(List.of(), prefixes == null ? List.of() : List.of(prefixes.split(" ", -1))));
    }

    @Test
    void aMissingClaimAnotherGroupOrADenyingRuleOpensNothing() throws Exception {
        rule("User:banned", AclOperation.READ, ResourceType.TOPIC, "tickets", AclPermissionType.DENY);
        for (String token : List.of(
                token("bob", null, "support"),
                token("bob", "", "support"),
                token("bob", "acme", "sales"),
                token("banned", "acme", "support"))) {
            assertThat(Http.send(request(browserPort, token, "GET /v1/topics/tickets/records?last=9", ""))
                            .statusCode())
                    .isEqualTo(403);
        }
    }

    @Test
    void aClusterThatIsOpenWithoutRulesDoesNotOpenAViewWithAClaimOrAClosedSource() {
        node.topic("without-rules", 1);
        createView("only-claim", "without-rules");
        node.topic("of-open", 1, "view.source", "without-rules", "view.columns", "id");
        node.topic("of-closed", 1, "view.source", "closed", "view.columns", "id");
        ClusterImage image = NodeParts.image(node);
        MetadataView metadata = new MetadataView() {
            @Override
            public ClusterImage image() {
                return image;
            }

            @Override
            public void onChange(Consumer<ClusterImage> listener) {}
        };
        AclAuthorizer open = new AclAuthorizer(metadata, Set.of(), true, "closed");

        assertThat(List.of("without-rules", "only-claim", "of-open", "of-closed"))
                .filteredOn(topic -> open.allows(
                        KafkaPrincipal.ANONYMOUS, "127.0.0.1", AclOperation.READ, ResourceType.TOPIC, topic))
                .containsExactly("without-rules", "of-open");
    }

    @Test
    void openTablesEndWhenTheirViewOrTheirNewTokenGrantsOtherTenants() throws Exception {
        createView("changing", "source");
        try (Socket socket = socket(byClaim);
                Socket renewed = socket(byClaim);
                Stream<String> events = Http.CLIENT
                        .send(
                                request(browserPort, byClaim, "GET /v1/topics/changing/records?mode=table", "")
                                        .build(),
                                HttpResponse.BodyHandlers.ofLines())
                        .body()) {
            ShownTable.of(socket, "changing", "").await("live", -1, List.of("acme/1"));
            ShownTable.of(renewed, "changing", "").await("live", -1, List.of("acme/1"));

            renewed.send(JsonObject.of("type", "hello", "token", token("ann", "other", "support"))
                    .encode());
            assertThat(renewed.next("err").getString("code")).isEqualTo("not-authorized");

            assertThat(alter(root, "changing", "view.claim", "sub")).isEqualTo(Errors.NONE);
            assertThat(socket.next("err").getString("code")).isEqualTo("not-authorized");
            assertThat(events.toList()).contains("retry: 0");
        }
    }

    @Test
    void definingAViewNeedsItsSourceAndGrantingNeedsAnAdministrator() throws Exception {
        String dev = token("dev", null, "devs");
        rule("User:dev", AclOperation.ALL, ResourceType.TOPIC, "copy", AclPermissionType.ALLOW);
        rule("User:dev", AclOperation.ALTER_CONFIGS, ResourceType.TOPIC, "tickets", AclPermissionType.ALLOW);
        assertThat(create(dev, "source", false)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(alter(dev, "tickets", "view.source", "source")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

        rule("User:dev", AclOperation.READ, ResourceType.TOPIC, "source", AclPermissionType.ALLOW);
        assertThat(create(dev, "source", false)).isEqualTo(Errors.NONE);
        assertThat(create(dev, "source", true)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alter(dev, "tickets", "view.claim", "sub")).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alter(dev, "tickets", "view.group", null)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alter(dev, "tickets", "view.accept.incomplete", "true")).isEqualTo(Errors.NONE);

        assertThat(create(root, "public", true)).isEqualTo(Errors.NONE);
        rule("User:*", AclOperation.READ, ResourceType.TOPIC, "public", AclPermissionType.ALLOW);
        assertThat(create(root, "public", true)).isEqualTo(Errors.INVALID_CONFIG);
    }

    private static Errors create(String token, String source, boolean hasClaim) throws IOException {
        CreateTopicsRequestData.CreatableTopic topic = new CreateTopicsRequestData.CreatableTopic()
                .setName("copy")
                .setNumPartitions(1)
                .setReplicationFactor((short) 1);
        Map.of(
                        "view.source",
                        source,
                        "view.by",
                        "tenant",
                        "view.columns",
                        "salary",
                        hasClaim ? "view.claim" : "view.accept.incomplete",
                        hasClaim ? "salary" : "true")
                .forEach((key, value) -> topic.configs()
                        .add(new CreateTopicsRequestData.CreatableTopicConfig()
                                .setName(key)
                                .setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData().setValidateOnly(true);
        request.topics().add(topic);
        try (RawClient client = login(token)) {
            return Errors.forCode(call(client, 5, request, new CreateTopicsResponseData())
                    .topics()
                    .find("copy")
                    .errorCode());
        }
    }

    /** @param value null deletes the config */
    private static Errors alter(String token, String topic, String key, String value) throws IOException {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName(topic);
        resource.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(key)
                        .setValue(value)
                        .setConfigOperation(
                                (value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET).id()));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        try (RawClient client = login(token)) {
            return Errors.forCode(call(client, 1, request, new IncrementalAlterConfigsResponseData())
                    .responses()
                    .getFirst()
                    .errorCode());
        }
    }
}
