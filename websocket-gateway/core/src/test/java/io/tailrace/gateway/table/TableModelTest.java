// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.session.KeyScope;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.wire.ClientFrames;
import io.tailrace.gateway.wire.Encoding;
import io.tailrace.gateway.wire.View;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** Compares the rows of clients with a model of the log, which is compacted and deleted while they read. */
final class TableModelTest {
    private static final int SEEDS = Integer.getInteger("tailrace.table.seeds", 150);
    private static final int EXPIRY_DURING_RESUME = 303;
    private static final int EXPIRY_BEYOND_DOUBT = 6844;
    private static final int PARTITIONS = 3;
    private static final String OPEN = "\"json\":{\"open\":true}";

    @Test
    void clientsEndWithTheRowsOfTheLog() {
        int resumes = 0;
        for (int seed : IntStream.concat(
                        IntStream.of(EXPIRY_DURING_RESUME, EXPIRY_BEYOND_DOUBT), IntStream.range(0, SEEDS))
                .toArray()) {
            World world = new World(seed);
            for (int step = 0; step < 300; step++) {
                world.step();
            }
            world.settle();
            world.table.clear();
            assertThat(world.memory.usedBytes()).as("memory of seed %d", seed).isZero();
            resumes += world.resumes;
        }
        assertThat(resumes).as("resumes without a snapshot").isGreaterThan(SEEDS);
    }

    @Test
    void aSlowClientGetsEveryKeyWhileAllKeysKeepChanging() {
        World world = new World(0);
        world.settle();
        World.Client slow = world.clients.getFirst();
        for (int round = 0; round < 10; round++) {
            for (int key = 0; key < 10; key++) {
                world.write(0, "a" + key, "{}");
                world.read(0);
            }
            slow.take(1);
        }
        assertThat(slow.shown).hasSize(10);
    }

    @Test
    void aTokenOfATruncatedLogOrAnotherFilterDoesNotResume() {
        World world = new World(0);
        world.write(0, "a", "{}");
        world.settle();
        TableToken token = TableToken.parse(world.table.token(7));
        assertThat(world.table.knowsChangesSince(token, 7)).isTrue();
        assertThat(world.table.knowsChangesSince(token, 8)).isFalse();
        for (Position other : List.of(new Position(1, 5), new Position(2, 0))) {
            assertThat(world.table.knowsChangesSince(new TableToken(token.fingerprint(), Map.of(0, other)), 7))
                    .isFalse();
        }
    }

    @Test
    void randomBytesAreATokenOrNone() {
        Random random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            byte[] bytes = new byte[1 + random.nextInt(40)];
            random.nextBytes(bytes);
            bytes[0] = 2;
            TableToken token = TableToken.parse(Base64.getUrlEncoder().encodeToString(bytes));
            assertThat(token == null ? null : TableToken.parse(token.text())).isEqualTo(token);
        }
    }

    private record Stored(int partition, long offset, long timestampMs, String key, String value) {}

    private static final class World {
        private final int seed;
        private final Random random;
        private final TableMemory memory;
        private final PageCache pages = new PageCache(10_000);
        private final List<Stored> log = new ArrayList<>();
        private final long[] starts = new long[PARTITIONS];
        private final long[] ends = new long[PARTITIONS];
        private final List<Client> clients = List.of(
                new Client("{}", null),
                new Client("{" + OPEN + "}", null),
                new Client("{" + OPEN + "}", null),
                new Client("{" + OPEN + "}", KeyScope.of(List.of("a1", "c2"), List.of("b"))));
        private Table table;
        private List<PartitionRows> partitions;
        private long clockMs;
        private int resumes;

        World(int seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.memory = new TableMemory(seed % 4 == 3 ? 20_000 : 1 << 24);
            load();
        }

        private void load() {
            table = new Table(new Table.Source(Uuid.ONE_UUID, Partitions.ALL, View.all(Encoding.JSON_FRAME)), memory);
            partitions =
                    IntStream.range(0, PARTITIONS).mapToObj(table::addPartition).toList();
        }

        void step() {
            int partition = random.nextInt(PARTITIONS);
            Client client = clients.get(random.nextInt(clients.size()));
            int action = random.nextInt(100);
            if (action < 30) {
                String key = random.nextInt(20) == 0 ? null : "abc".charAt(random.nextInt(3)) + "" + random.nextInt(4);
                String value = "{\"open\":" + random.nextBoolean() + ",\"n\":" + clockMs + "}";
                write(
                        seed % 2 == 0 ? partition : Objects.hashCode(key) % PARTITIONS,
                        key,
                        random.nextInt(4) == 0 ? null : value);
            } else if (action < 50) {
                read(partition);
            } else if (action < 75) {
                client.take(1 + random.nextInt(4));
            } else if (action < 83) {
                client.cursor = new Cursor.Start(TableToken.parse(client.token));
            } else if (action < 88) {
                compact(partition, random.nextLong(Math.max(1, ends[partition])));
            } else if (action < 89) {
                starts[partition] = random.nextLong(starts[partition], ends[partition] + 1);
                log.removeIf(it -> it.offset < starts[it.partition]);
            } else if (action < 92) {
                table.clear();
                load();
                clients.forEach(it -> it.cursor = new Cursor.Start(TableToken.parse(it.token)));
            } else if (action < 96) {
                partitions.get(partition).startAudit();
                audit(partition);
            } else {
                settle();
            }
        }

        void write(int partition, String key, String value) {
            log.add(new Stored(partition, ends[partition]++, clockMs++ + random.nextInt(20), key, value));
        }

        private void compact(int partition, long below) {
            Map<String, Stored> last = lastOfEachKey(partition);
            log.removeIf(it -> it.partition == partition
                    && it.offset < below
                    && (it.value == null || !it.equals(last.get(it.key))));
        }

        private Map<String, Stored> lastOfEachKey(int partition) {
            Map<String, Stored> last = new HashMap<>();
            log.stream().filter(it -> it.partition == partition).forEach(it -> last.put(it.key, it));
            return last;
        }

        private ByteBuffer batches(int partition, long from) {
            ByteBuffer batches = ByteBuffer.allocate(512);
            log.stream()
                    .filter(it -> it.partition == partition && it.offset >= from)
                    .limit(3)
                    .forEach(it -> batches.put(MemoryRecords.withRecords(
                                    it.offset,
                                    Compression.NONE,
                                    0,
                                    new SimpleRecord(it.timestampMs, bytes(it.key), bytes(it.value)))
                            .buffer()));
            return batches.flip();
        }

        private static byte[] bytes(String text) {
            return text == null ? null : text.getBytes(UTF_8);
        }

        void read(int partition) {
            PartitionRows rows = partitions.get(partition);
            rows.startAt(starts[partition]);
            rows.append(List.of(), batches(partition, rows.position().offset()), ends[partition], true);
        }

        private boolean audit(int partition) {
            PartitionRows rows = partitions.get(partition);
            rows.startAt(starts[partition]);
            long from = rows.auditOffset();
            if (from != PartitionRows.NO_AUDIT) {
                rows.audit(from, List.of(), batches(partition, from), ends[partition]);
            }
            return from != PartitionRows.NO_AUDIT;
        }

        void settle() {
            Map<String, Stored> current = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                do {
                    read(partition);
                } while (audit(partition)
                        || partitions.get(partition).position().offset() < ends[partition]);
                partitions.get(partition).startAudit();
                while (audit(partition)) {
                    read(partition);
                }
                lastOfEachKey(partition)
                        .forEach((key, it) -> current.merge(key, it, (a, b) -> a.timestampMs > b.timestampMs ? a : b));
            }
            for (Client client : clients) {
                while (!table.select(client.view).isCurrent(client.cursor)) {
                    client.take(4);
                }
                Map<String, String> expected = new HashMap<>();
                current.values().stream().filter(client::wants).forEach(it -> expected.put(it.key, it.value));
                assertThat(client.shown).as("seed %d, %s", seed, client.view).isEqualTo(expected);
            }
        }

        private final class Client {
            private final View view;
            private final KeyScope scope;
            private Cursor cursor = new Cursor.Start(null);
            private String token = "";
            private Map<String, String> shown = new HashMap<>();

            Client(String filter, KeyScope scope) {
                Filter asked = ClientFrames.filter(filter);
                this.view = new View(Encoding.JSON_FRAME, scope == null ? asked : asked.within(scope));
                this.scope = scope;
            }

            boolean wants(Stored record) {
                return record.value != null
                        && maySee(record.key)
                        && (view.filter().fields().isEmpty() || record.value.contains("true"));
            }

            private boolean maySee(String key) {
                return scope == null || scope.contains(bytes(key));
            }

            void take(int rows) {
                TablePage page = pages.get(table.select(view), cursor, new Credit.Grant(rows, 1_000));
                JsonObject frame = new JsonObject("{" + page.body());
                if (frame.containsKey("reset")) {
                    shown = new HashMap<>();
                } else if (cursor instanceof Cursor.Start) {
                    resumes++;
                }
                List<String> keys = new ArrayList<>();
                frame.getJsonArray("removed").forEach(key -> keys.add((String) key));
                keys.forEach(shown::remove);
                frame.getJsonArray("rows").stream().map(JsonObject.class::cast).forEach(row -> {
                    keys.add(row.getString("key"));
                    shown.put(row.getString("key"), row.getString("value"));
                });
                assertThat(keys)
                        .hasSizeLessThanOrEqualTo(rows)
                        .doesNotHaveDuplicates()
                        .allMatch(this::maySee);
                token = frame.getString("token");
                cursor = page.next;
            }
        }
    }
}
