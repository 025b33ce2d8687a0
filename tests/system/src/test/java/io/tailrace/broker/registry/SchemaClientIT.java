// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.client.RecordFormat.strings;
import static io.tailrace.schemas.SchemaType.AVRO;
import static io.tailrace.schemas.SchemaType.PROTOBUF;
import static io.tailrace.support.Eventually.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.SchemaFrame;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import io.tailrace.schemas.client.RegisteredSchema;
import io.tailrace.schemas.client.RegistryErrorException;
import io.tailrace.schemas.client.RegistryOptions;
import io.tailrace.schemas.client.SchemaPayload;
import io.tailrace.schemas.client.SchemaRegistryClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The reactive registry client against a node that requires a login, and against servers that fail. */
class SchemaClientIT {

    private static final String INT_SCHEMA = "{\"schema\":\"\\\"int\\\"\"}";

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static Vertx vertx;
    private static TailraceClient client;
    private static String url;

    @BeforeAll
    static void start() throws Exception {
        broker = BrokerFixture.start(dir, "http.authentication", "basic");
        try (Admin admin = broker.admin()) {
            addUser(admin, "ada", ScramMechanism.SCRAM_SHA_256, "secret");
            admin.createTopics(Stream.of(SchemaType.values())
                            .map(type -> new NewTopic(type.name(), 1, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
        vertx = Vertx.vertx();
        client = TailraceClient.create(vertx, ClientOptions.of(broker.address()));
        url = "http://127.0.0.1:" + broker.httpPort();
    }

    @AfterAll
    static void stop() {
        vertx.close().await();
        broker.close();
    }

    private static SchemaRegistryClient registry(String urls) {
        return SchemaRegistryClient.create(
                vertx, RegistryOptions.of(urls).withLogin("ada", "secret").withTimeout(TIMEOUT));
    }

    private static <T> T await(Uni<T> result) {
        return result.await().atMost(TIMEOUT);
    }

    private static String server(Handler<HttpServerRequest> handler) {
        return "http://127.0.0.1:"
                + vertx.createHttpServer()
                        .requestHandler(handler)
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            AVRO | City | {'type':'record','name':'City','fields':[{'name':'zip','type':'long'}]} | {'type':'record','name':'Order','fields':[{'name':'to','type':'City'}]}
            JSON | city.json | {'properties':{'zip':{'type':'integer'}}} | {'title':'Order','properties':{'to':{'$ref':'city.json'}}}
            PROTOBUF | city.proto | syntax='proto3'; message City { int64 zip = 1; } | syntax='proto3'; import 'city.proto'; message Other {} message Order { City to = 1; }
            """)
    void anotherClientReadsRegisteredSchemasAndEncodedValues(SchemaType type, String name, String city, String order) {
        SchemaRegistryClient writing = registry(url);
        String cities = "a city/" + type;
        await(writing.register(cities, type, city.replace('\'', '"')));
        RegisteredSchema schema = await(writing.register(
                type + "-value", type, order.replace('\'', '"'), new SchemaReference(name, cities, 1)));
        Producer<String, String> producer =
                client.producer(strings(), schema.message("Order").jsonSerializer());
        assertThatThrownBy(() -> await(producer.send(new ProducerRecord<>(type.name(), "{\"to\":{\"zip\":true}}"))))
                .hasStackTraceContaining("field 'to.zip'");
        await(producer.send(new ProducerRecord<>(type.name(), "gone", null)));
        await(producer.send(new ProducerRecord<>(type.name(), "{\"to\":{\"zip\":150}}")));

        SchemaRegistryClient reading = registry(url);
        SchemaPayload read = await(client.consumer(strings(), new ByteArrayDeserializer())
                .read(type.name(), Start.earliest())
                .onItem()
                .transformToUniAndConcatenate(reading::value)
                .toUni());
        assertThat(read.json()).isEqualTo("{\"to\":{\"zip\":150}}");
        assertThat(read.recordName()).isEqualTo("Order");
        assertThat(await(reading.latest(type + "-value")).id()).isEqualTo(schema.id());
        assertThat(await(reading.version(cities, 1)).id()).isNotEqualTo(schema.id());
        assertThat(await(reading.subjects())).contains(cities, type + "-value");
    }

    @Test
    void aHeaderNamesTheSchemaByItsGuid() {
        int id = await(registry(url)
                        .register("header-key", PROTOBUF, "message A {} message B { optional int32 n = 1; }"))
                .id();
        String login = "Basic " + Base64.getEncoder().encodeToString("ada:secret".getBytes(UTF_8));
        RegistryHttp http = new RegistryHttp(
                broker.httpPort(), "authorization", login, "Confluent-Accept-Unknown-Properties", "true");
        UUID guid = UUID.fromString(new JsonObject(http.get("/schemas/ids/" + id)).getString("guid"));
        ConsumerRecord<byte[], byte[]> record =
                new ConsumerRecord<>("header", 0, 0, new byte[] {8, 7}, new byte[] {8, 7});
        record.headers().add(SchemaFrame.KEY_HEADER, SchemaFrame.header(PROTOBUF, guid, List.of(1)));
        assertThat(await(registry(url).key(record)).json()).isEqualTo("{\"n\":7}");
        assertThatThrownBy(() -> await(registry(url).value(record)))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining("no schema id");
    }

    @Test
    void rejectionsHaveTheRegistrysCodeAndReason() {
        SchemaRegistryClient registry = registry(url);
        await(registry.register("numbers", AVRO, "\"long\""));
        assertThat(await(registry.problemsRegistering("numbers", AVRO, "\"double\"")))
                .isEmpty();
        assertThat(await(registry.problemsRegistering("numbers", AVRO, "\"int\"")))
                .anyMatch(problem -> problem.contains("cannot read"));
        assertThatThrownBy(() -> await(registry.register("numbers", AVRO, "\"int\"")))
                .hasMessageContaining("cannot read")
                .isInstanceOfSatisfying(RegistryErrorException.class, e -> assertThat(e.status())
                        .isEqualTo(409));
        assertThatThrownBy(() -> await(registry.latest("unknown")))
                .isInstanceOfSatisfying(RegistryErrorException.class, e -> assertThat(e.errorCode())
                        .isEqualTo(40401));
        assertThatThrownBy(() -> await(SchemaRegistryClient.create(vertx, RegistryOptions.of(url))
                        .subjects()))
                .isInstanceOfSatisfying(RegistryErrorException.class, e -> assertThat(e.status())
                        .isEqualTo(401));
        await(registry.close());
        assertThatThrownBy(() -> await(registry.subjects())).hasMessageContaining("closed");
    }

    @Test
    void theClientMovesToTheNextUrlAndStaysThere() {
        AtomicInteger failed = new AtomicInteger();
        String closing = server(request -> request.connection().close().onComplete(closed -> {}));
        String busy = server(request -> request.response().setStatusCode(503).end("<html>" + failed.incrementAndGet()));
        SchemaRegistryClient registry = registry(closing + "," + busy + ", " + url + "/");
        assertThat(await(registry.register("moved", AVRO, "\"bytes\"")).id()).isPositive();
        assertThat(await(registry.subjects())).contains("moved");
        assertThat(failed).hasValue(1);
    }

    @Test
    void aResponseThatNeverEndsTimesOut() {
        String stuck = server(request -> request.response().setChunked(true).write("["));
        SchemaRegistryClient registry =
                SchemaRegistryClient.create(vertx, RegistryOptions.of(stuck).withTimeout(Duration.ofMillis(200)));
        assertThatThrownBy(() -> await(registry.subjects()))
                .isInstanceOf(RegistryErrorException.class)
                .hasMessageContaining("no response from " + stuck);
    }

    @Test
    void callersShareOneRequestAndContinueOnTheirOwnContexts() throws Exception {
        List<String> tokens = new CopyOnWriteArrayList<>();
        CompletableFuture<Runnable> respond = new CompletableFuture<>();
        String slow = server(request -> {
            tokens.add(request.getHeader("Authorization"));
            if (tokens.size() == 1) {
                request.response().setStatusCode(404).end();
            } else {
                respond.complete(() -> request.response().end(INT_SCHEMA));
            }
        });
        SchemaRegistryClient registry =
                SchemaRegistryClient.create(vertx, RegistryOptions.of(slow).withTokens(() -> Uni.createFrom()
                        .item("t" + tokens.size())));
        assertThatThrownBy(() -> await(registry.schema(1))).hasMessageContaining("404");

        registry.schema(1).subscribe().with(unused -> {}).cancel();
        CompletableFuture<Boolean> isOwnContext = new CompletableFuture<>();
        vertx.deployVerticle(own -> {
                    registry.schema(1)
                            .subscribe()
                            .with(
                                    schema -> isOwnContext.complete(
                                            own.equals(Vertx.currentContext()) && Context.isOnEventLoopThread()),
                                    isOwnContext::completeExceptionally);
                    return Future.succeededFuture();
                })
                .await();
        respond.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).run();
        assertThat(isOwnContext).succeedsWithin(TIMEOUT).isEqualTo(true);
        assertThat(await(registry.schema(1)).schema().text()).isEqualTo("\"int\"");
        assertThat(tokens).containsExactly("Bearer t0", "Bearer t1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "localhost:8080", "http://ada:secret@localhost", "http://localhost,"})
    void malformedUrlsAreRejected(String urls) {
        assertThatThrownBy(() -> RegistryOptions.of(urls))
                .isInstanceOf(IllegalArgumentException.class)
                .message()
                .contains("URL")
                .doesNotContain("secret");
    }
}
