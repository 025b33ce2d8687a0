// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.chunk.SharedDecoder;
import io.tailrace.gateway.chunk.SharedDecoder.Pass;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.filter.Interests;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.request.Filters;
import io.tailrace.schemas.registry.ParsedSchemas;
import io.tailrace.schemas.registry.RecordReplay;
import io.tailrace.schemas.registry.RegistryRecord;
import io.tailrace.schemas.registry.RegistryState;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.schemas.registry.StoredSchema;
import io.tailrace.schemas.registry.SubjectVersion;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RegistryLagTest {

    private static final TopicImage ORDERS =
            new TopicImage("orders", Uuid.ONE_UUID, List.of(PartitionImage.created(0, List.of(1))), Map.of());

    private final Vertx vertx = Vertx.vertx();
    private final RegistryState state = new RegistryState();
    private final AtomicInteger catchUps = new AtomicInteger();

    /** A registry that only counts catch-ups. */
    private final RegistryLag lag = new RegistryLag((SchemaLookup) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {SchemaLookup.class}, (proxy, method, arguments) -> {
                catchUps.incrementAndGet();
                return CompletableFuture.completedFuture(null);
            }));

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void anUnknownIdDoesNotHideANewSchema() {
        meet(99);
        int before = catchUps.get();
        meet(7);

        assertThat(catchUps.get()).isGreaterThan(before);
    }

    @Test
    void binaryRecordsOfAnotherKindCauseFewCatchUps() {
        for (int id = 1; id <= 1_000; id++) {
            meet(id);
        }

        assertThat(catchUps.get()).isBetween(RegistryLag.MAX_IDS, 100);
    }

    @Test
    void aFilterThatNeedsAnUnavailableRegistryStopsNoOtherView() {
        SchemaLookup unavailable = (SchemaLookup) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SchemaLookup.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "isUsed" -> true;
                    case "catchUp" -> CompletableFuture.failedFuture(new IOException("no leader"));
                    default -> Optional.empty();
                });
        View all = View.all(Encoding.JSON_FRAME).decodedBy(TopicSchemas.own(new RegistryLag(unavailable), ORDERS));
        View filtered = all.with(Filters.parse("{\"json\":{\"n\":1}}"));
        Interests interests = new Interests();
        List.of(all, filtered).forEach(interests::add);
        MemoryRecords batch =
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[] {0, 0, 0, 0, 7, 2}));
        Supplier<Pass> decode = () -> new SharedDecoder(
                        PartitionKey.of(ORDERS, 0), interests, Position.at(0), new Credit.Grant(9, 99), List.of())
                .decode(batch.buffer());

        Promise<Pass> pass = Promise.promise();
        vertx.runOnContext(here ->
                RegistryLag.retrying(() -> vertx.executeBlocking(decode::get)).onComplete(pass));

        assertThat(pass.future().await().chunks()).containsOnlyKeys(all);
        assertThat(pass.future().await().left()).containsExactly(Map.entry(filtered, Position.at(0)));
    }

    /** The second text makes a record of 8 bytes, which could also be a plain long. */
    @ParameterizedTest
    @ValueSource(strings = {"a", "ab"})
    void decodesByAKnownSchemaThatAnotherNodeHasJustAddedToTheTopicsSubject(String text) {
        register("invoices-value");
        RecordDecoder decoder = decoderOfOrders(() -> {
            register("orders-value");
            return CompletableFuture.completedFuture(null);
        });

        assertThat(Utils.utf8(decode(decoder, text).json())).isEqualTo('"' + text + '"');
    }

    @Test
    void theSchemaOfAnotherTopicStaysHiddenAndCausesOneCatchUp() {
        register("invoices-value");
        RecordDecoder decoder = decoderOfOrders(() -> {
            catchUps.incrementAndGet();
            return CompletableFuture.completedFuture(null);
        });

        for (String text : List.of("a", "b", "c")) {
            Decoded.Part part = decode(decoder, text);
            assertThat(part.json()).isNull();
            assertThat(part.error()).contains("in no subject that this client may use");
        }
        assertThat(catchUps).hasValue(1);
    }

    @Test
    void aSchemaIsNotCalledForeignWhileTheRegistryIsUnavailable() {
        register("invoices-value");
        RecordDecoder decoder = decoderOfOrders(() -> CompletableFuture.failedFuture(new IOException("no leader")));

        assertThat(decode(decoder, "a").isPending()).isTrue();
    }

    /** Adds the schema of strings to a subject, with id 1. */
    private void register(String subject) {
        JsonObject key = JsonObject.of("keytype", "SCHEMA", "subject", subject, "version", 1, "magic", 1);
        JsonObject value = JsonObject.of("id", 1, "schema", "\"string\"");
        RecordReplay.apply(state, new RegistryRecord(key.encode(), value.encode()), 0);
    }

    private RecordDecoder decoderOfOrders(Supplier<CompletableFuture<Void>> catchUp) {
        SchemaLookup registry = (SchemaLookup) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SchemaLookup.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "isUsed" -> true;
                    case "catchUp" -> catchUp.get();
                    case "byId" -> state.byId((String) arguments[0], (int) arguments[1]);
                    case "belongsTo" -> !state.versions((String) arguments[0]).isEmpty();
                    case "subjectsOf" ->
                        state.allVersions().map(SubjectVersion::subject).toList();
                    case "parseNow" -> new ParsedSchemas(1 << 20).get(state, (StoredSchema) arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        return new RecordDecoder(TopicSchemas.own(new RegistryLag(registry), ORDERS));
    }

    /** Decodes a value that has this text, written with schema 1. */
    private Decoded.Part decode(RecordDecoder decoder, String text) {
        byte[] value = ("\0\0\0\0\1" + (char) (2 * text.length()) + text).getBytes(UTF_8);
        Record record = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(value))
                .records()
                .iterator()
                .next();
        Promise<Decoded> decoded = Promise.promise();
        vertx.runOnContext(here -> RegistryLag.retrying(() -> vertx.executeBlocking(() -> decoder.decode(record)))
                .onComplete(decoded));
        assertThat(decoded.future().await()).as("the decoded record").isNotNull();
        return decoded.future().await().value();
    }

    private void meet(int id) {
        Promise<Boolean> confirmed = Promise.promise();
        vertx.runOnContext(here -> RegistryLag.retrying(
                        () -> Future.succeededFuture().map(any -> lag.confirmUnknown("orders-value", id, () -> false)))
                .onComplete(confirmed));
        assertThat(confirmed.future().await()).isTrue();
    }
}
