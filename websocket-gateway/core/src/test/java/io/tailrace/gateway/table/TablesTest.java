// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.gateway.lookup.OnePartition;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.wire.ClientFrames;
import io.tailrace.gateway.wire.Encoding;
import io.tailrace.gateway.wire.View;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tables of a node when their log fails or their memory runs out. */
@Timeout(60)
@Tag("slow")
final class TablesTest {
    private final Vertx vertx = Vertx.vertx();
    private OnePartition log;
    private OnePartition.Node gateway;
    private Tables tables;

    @BeforeEach
    void start(@TempDir Path dir) {
        log = new OnePartition(vertx, dir, 1 << 24);
        gateway = log.node(3);
        tables = newTables(200_000);
    }

    private Tables newTables(long maxBytes) {
        return new Tables(
                vertx,
                new Tables.Dependencies(gateway, gateway.tails, gateway.lookups, log, topic -> Long.MAX_VALUE),
                2,
                maxBytes);
    }

    @AfterEach
    void stop() {
        tables.close();
        vertx.close().await();
    }

    @Test
    void anUnreadablePartitionMakesTheTablePartialUntilItReturns() throws Exception {
        log.append("a", "1");
        Client client = new Client("{}");
        assertThat(client.next()).contains("live");
        log.isDown = true;
        assertThat(client.next()).contains("partial");
        assertThat(new Client("{}").next()).contains("partial", "\"a\"");
        log.isDown = false;
        assertThat(client.next()).contains("live").doesNotContain("reset");
    }

    @Test
    void aTruncatedLogReplacesTheRows() throws Exception {
        log.append("lost", "1");
        Client client = new Client("{}");
        client.next();
        log.replaceWith("kept");
        assertThat(client.until("reset")).contains("kept", "live").doesNotContain("lost");
    }

    @Test
    void aTopicThatOutgrowsTheMemoryIsServedOnlyWithFilters() throws Exception {
        log.append("mine", "{\"open\":true}");
        Client all = new Client("{}");
        Client byField = new Client("{\"json\":{\"open\":true}}");
        all.next();
        byField.next();
        for (int i = 0; i < 30; i++) {
            log.append("other" + i, "x".repeat(10_000));
        }
        assertThat(all.until("LIMIT")).contains("TAILRACE_HEAP");
        assertThat(byField.until("reset")).contains("mine", "live");
        assertThat(new Client("{\"key\":\"other7\"}").next()).contains("other7", "live");
        assertThat(new Client("{\"keyPrefix\":\"other\"}").next()).startsWith("LIMIT");
        log.append("mine", "{\"open\":false}");
        assertThat(byField.next()).contains("\"removed\":[\"mine\"]");
    }

    @Test
    void aNodeReceivesOnlyTheLastVersionsOfTheSelectedKeys() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            log.append("k" + i % 100, i + "x".repeat(1_000));
        }
        Client client = new Client("{\"key\":\"k7\"}");
        assertThat(client.next()).contains("907x", "live");
        log.append("k8", "x".repeat(10_000));
        log.append("k7", "changed");
        assertThat(client.next()).contains("changed");
        assertThat(gateway.receivedBytes).hasValueLessThan(1_200);
    }

    @Test
    void allTablesOfANodeShareOneReadOfEachRecord() throws Exception {
        List<Client> clients = Stream.of("{\"json\":{\"a\":1}}", "{\"json\":{\"b\":1}}", "{\"key\":\"k\"}", "{}")
                .map(Client::new)
                .toList();
        for (Client client : clients) {
            client.until("live");
        }
        long ownReads = gateway.ownReads.get();

        log.append("k", "{\"a\":1,\"b\":1,\"c\":\"" + "x".repeat(10_000) + "\"}");
        for (Client client : clients) {
            client.until("xxx");
        }

        // A table reads on its own if the machine delays the tail.
        assertThat(gateway.ownReads.get() - ownReads).isLessThan(clients.size());
        assertThat(gateway.receivedBytes).hasValueLessThan(10_500 * (1 + gateway.ownReads.get() - ownReads));
    }

    @Test
    void aTableWithoutMemoryForTheTailsReadsMissesNothing() throws Exception {
        Client client = new Client("{\"keyPrefix\":\"k\"}");
        client.until("live");
        MemoryAccount reads = GatewayMemory.of(vertx).plan().account(MemoryUse.TABLE_READS);

        for (int i = 0; i < 10; i++) {
            reads.set(i % 4 < 2 ? reads.maxBytes() : 0);
            log.append("other", "x");
            log.append("k" + i, "value" + i);
            assertThat(client.until("value" + i)).doesNotContain("reset");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTokenResumesOverOmittedKeysButNotOverCompactedOnes(boolean isCompacted) throws Exception {
        log.append("k", "first");
        Client online = new Client("{\"key\":\"k\"}");
        String token = new JsonObject("{" + online.until("live")).getString("token");
        synchronized (log) {
            log.append("other", "x");
            log.append("k", "second");
            log.compact(isCompacted ? 1 : -1);
        }
        online.until("second");

        Client returning = new Client("{\"key\":\"k\"}");
        returning.bookmark = new TableReader.Bookmark(token);

        assertThat(returning.until("second").contains("reset")).isEqualTo(isCompacted);
    }

    @Test
    void keysThatJoinDuringWritesMissNothing() throws Exception {
        tables = newTables(1 << 24);
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < 150; i++) {
            log.append("k" + i, "old");
            clients.add(new Client("{\"key\":\"k" + i + "\"}"));
            if (i % 30 == 0) {
                assertThat(clients.getLast().next()).contains("old");
            }
            log.append("k" + i, "new");
        }
        for (int i = 0; i < clients.size(); i++) {
            clients.get(i).until("new");
            log.append("k" + i, "newest");
        }
        for (Client client : clients) {
            assertThat(client.until("newest")).doesNotContain("reset");
        }
    }

    @Test
    void aPrefixThatExceedsTheMemoryEndsOnlyItsOwnClients() throws Exception {
        Client small = new Client("{\"key\":\"mine\"}");
        Client wide = new Client("{\"keyPrefix\":\"other\"}");
        small.next();
        wide.next();
        for (int i = 0; i < 30; i++) {
            log.append("other" + i, "x".repeat(10_000));
        }
        wide.until("LIMIT");
        assertThat(new Client("{}").next()).startsWith("LIMIT");
        log.append("mine", "1");
        assertThat(small.until("mine")).doesNotContain("reset");
    }

    /** Tables of keys have another lane than those of a whole topic. */
    @Test
    void anEvictedTableDoesNotCountWhileItsClientsAreEnded() throws Exception {
        for (int i = 0; i < 30; i++) {
            log.append("other" + i, "x".repeat(10_000));
        }
        Client small = new Client("{\"key\":\"mine\"}");
        small.next();
        Client all = new Client("{}", new Semaphore(0));
        try {
            assertThat(all.next()).startsWith("LIMIT");
            for (String value : List.of("first", "second")) {
                log.append("mine", value);
                assertThat(small.next()).contains(value);
            }
        } finally {
            all.afterError.release();
        }
    }

    @Test
    void aFilterOnValuesNeedsNoMemoryForTheOtherKeys() throws Exception {
        log.append("mine", "{\"open\":true}");
        for (int i = 0; i < 5_000; i++) {
            log.append("other" + i, "{\"note\":\"" + "x".repeat(200) + "\"}");
        }
        assertThat(new Client("{\"json\":{\"open\":true}}").next()).contains("mine", "live");
        assertThat(gateway.receivedBytes).hasValueLessThan(5_000 * 25);
    }

    private final class Client implements TableReader.Listener {
        private final BlockingQueue<String> results = new LinkedBlockingQueue<>();
        private final TableReader reader;
        private final Semaphore afterError;
        private volatile TableReader.Bookmark bookmark = new TableReader.Bookmark("");

        Client(String filter) {
            this(filter, new Semaphore(1));
        }

        /** @param afterError blocks the table's lane until it has a permit */
        Client(String filter, Semaphore afterError) {
            this.afterError = afterError;
            reader = tables.open(
                    Uuid.ONE_UUID, Partitions.ALL, new View(Encoding.JSON_FRAME, ClientFrames.filter(filter)), this);
        }

        String next() throws InterruptedException {
            reader.request(bookmark, new Credit.Grant(100, 65_536));
            return results.take();
        }

        String until(String text) throws InterruptedException {
            String result = next();
            return result.contains(text) ? result : until(text);
        }

        @Override
        public void onPage(TablePage page) {
            bookmark = new TableReader.Bookmark(page);
            results.add(page.body().toString());
        }

        @Override
        public void onError(ErrorCode code, String text) {
            results.add(code + " " + text);
            afterError.acquireUninterruptibly();
        }
    }
}
