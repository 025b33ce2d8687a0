// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Writes the tickets of many tenants. Each write has a higher version, and replaces its tenant's oldest ticket. Not thread-safe. */
final class TicketSource implements AutoCloseable {

    static final int ROWS_PER_TENANT = 60;

    private static final String COLUMNS =
            "id:int64 tenant_id:string status:string subject:string note:string updated_at:string version:int64";
    private static final String ORIGIN =
            "version:string connector:string name:string ts_ms:int64 snapshot:string db:string"
                    + " sequence:string ts_us:int64 ts_ns:int64 schema:string table:string txId:int64 lsn:int64 xmin:int64";
    private static final String KEY_HEAD = head(struct("shop.public.tickets.Key", fields("id:int64")));
    private static final String VALUE_HEAD = head(struct(
                    "shop.public.tickets.Envelope",
                    new JsonArray()
                            .add(struct("shop.public.tickets.Value", fields(COLUMNS))
                                    .put("field", "before"))
                            .add(struct("shop.public.tickets.Value", fields(COLUMNS))
                                    .put("field", "after"))
                            .add(struct("io.debezium.connector.postgresql.Source", fields(ORIGIN))
                                    .put("field", "source"))
                            .add(struct(
                                            "event.block",
                                            fields("id:string total_order:int64 data_collection_order:int64"))
                                    .put("field", "transaction"))
                            .addAll(fields("op:string ts_ms:int64 ts_us:int64 ts_ns:int64"))))
            + "{\"before\":null,\"after\":";
    private static final String VALUE_TAIL =
            """
            ,"source":{"version":"3.7.1.Final","connector":"postgresql","name":"shop","ts_ms":1790000000000,"snapshot":"false",\
            "db":"postgres","sequence":null,"ts_us":1790000000000000,"ts_ns":1790000000000000000,"schema":"public",\
            "table":"tickets","txId":731,"lsn":22151160,"xmin":null},"transaction":null,"op":"u","ts_ms":1790000000000,\
            "ts_us":1790000000000000,"ts_ns":1790000000000000000}}""";

    private final KafkaProducer<byte[], byte[]> producer;
    private final String topic;
    private final boolean hasEnvelopes;
    private final int[] writes;
    private final long[][] versions;
    private long nextVersion;
    private int recordBytes;
    private volatile @Nullable Exception failure;

    /** @param hasEnvelopes whether the records have the form of Debezium's defaults, instead of plain JSON */
    TicketSource(GatewayBench.Plan plan, String topic, boolean hasEnvelopes) {
        this.producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        plan.broker().bootstrap(),
                        "linger.ms",
                        plan.lingerMs(),
                        "batch.size",
                        256 << 10),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        this.topic = topic;
        this.hasEnvelopes = hasEnvelopes;
        this.writes = new int[plan.clients()];
        this.versions = new long[plan.clients()][ROWS_PER_TENANT];
    }

    void write(int tenant, Runnable onAcknowledged) {
        int slot = writes[tenant]++ % ROWS_PER_TENANT;
        long id = (long) slot * writes.length + tenant;
        versions[tenant][slot] = nextVersion;
        String key = "{\"id\":" + id + "}";
        String row = "{\"id\":" + id + ",\"tenant_id\":\"" + new String(Load.key(tenant), UTF_8)
                + "\",\"status\":\"open\",\"subject\":\"The parcel of order " + id + " has not arrived\","
                + "\"note\":\"for staff only\",\"updated_at\":\"2027-01-05T12:30:00Z\",\"version\":" + nextVersion++
                + "}";
        byte[] keyBytes = (hasEnvelopes ? KEY_HEAD + key + "}" : key).getBytes(UTF_8);
        byte[] value = (hasEnvelopes ? VALUE_HEAD + row + VALUE_TAIL : row).getBytes(UTF_8);
        recordBytes = keyBytes.length + value.length;
        var unused = producer.send(new ProducerRecord<>(topic, keyBytes, value), (metadata, error) -> {
            if (error == null) {
                onAcknowledged.run();
            } else {
                failure = error;
            }
        });
    }

    /** Waits for all acknowledgements. */
    void flush() {
        producer.flush();
        if (failure != null) {
            throw new IllegalStateException("the source has refused a record", failure);
        }
    }

    long nextVersion() {
        return nextVersion;
    }

    int recordBytes() {
        return recordBytes;
    }

    /** Returns the versions of a tenant's newest tickets, in ascending order. */
    List<Long> newest(int tenant, int count) {
        return Arrays.stream(versions[tenant])
                .sorted()
                .skip(ROWS_PER_TENANT - count)
                .boxed()
                .toList();
    }

    private static String head(JsonObject schema) {
        return "{\"schema\":" + schema.encode() + ",\"payload\":";
    }

    private static JsonObject struct(String name, JsonArray fields) {
        return JsonObject.of("type", "struct", "fields", fields, "optional", true, "name", name);
    }

    private static JsonArray fields(String namesAndTypes) {
        return new JsonArray(Stream.of(namesAndTypes.split(" "))
                .map(it -> it.split(":"))
                .map(it -> JsonObject.of("type", it[1], "optional", true, "field", it[0]))
                .toList());
    }

    @Override
    public void close() {
        producer.close();
    }
}
