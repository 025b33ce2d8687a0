// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewStatus;
import io.tailrace.protocol.view.ViewStatus.State;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.support.TestOptions;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class DeriverTest {

    private static final String UNCHANGED = "__debezium_unavailable_value";

    private static String row(Object tenant, String value) {
        return "{'t':'" + tenant + "','v':'" + value + "','hidden':'secret'}";
    }

    private static String event(String operation, long lsn, String after) {
        return "{'before':null,'after':" + after + ",'source':{'lsn':" + lsn + ",'ts_ms':5},'op':'" + operation
                + "','ts_us':" + lsn + "}";
    }

    private static String key(int id) {
        return "{'id':" + id + "}";
    }

    /** Writes what Debezium does for an update of the primary key. */
    private static void changeKey(ModelView view, long lsn, int from, int to, Object tenant) {
        Header newKey = new RecordHeader("__debezium.newkey", ModelView.bytes(key(to)));
        Header oldKey = new RecordHeader("__debezium.oldkey", ModelView.bytes(key(from)));
        view.write(from % view.source.size(), key(from), event("d", lsn, null), newKey);
        view.write(from % view.source.size(), key(from), null, newKey);
        view.write(to % view.source.size(), key(to), event("c", lsn, row(tenant, UNCHANGED)), oldKey);
    }

    /** The producer retries the records of the old key after a failover, while those of the new key are already stored. */
    @Test
    void aNewKeyWaitsForTheLateRecordsOfTheOldKey() {
        ModelView view = new ModelView(2)
                .write(0, key(2), event("c", 1, row("a", "outdated")))
                .run();
        long sentMs = view.nowMs;
        Header oldKey = new RecordHeader("__debezium.oldkey", ModelView.bytes(key(2)));
        Header newKey = new RecordHeader("__debezium.newkey", ModelView.bytes(key(1)));

        view.writeAt(sentMs + 3, 1, key(1), event("c", 3, row("a", UNCHANGED)), oldKey);
        view.run().failOver().run();
        view.writeAt(sentMs + 1, 0, key(2), event("u", 2, row("a", "current")))
                .writeAt(sentMs + 2, 0, key(2), event("d", 3, null), newKey)
                .run();

        assertThat(view.rows()).containsExactly("a/1={'v':'current'}");
    }

    @Test
    void aNewKeyTakesTheValuesOfTheOldRowIfItsDeletionNeverComes() {
        Header oldKey = new RecordHeader("__debezium.oldkey", ModelView.bytes(key(2)));
        ModelView view = new ModelView(2)
                .write(0, key(2), event("c", 1, row("a", "long")))
                .write(1, key(1), event("c", 2, row("a", UNCHANGED)), oldKey)
                .run();

        view.nowMs += SourcePartition.LATE_DELETION_MS;

        assertThat(view.run().rows()).contains("a/1={'v':'long'}");
    }

    @Test
    void aNewTenantDeletesTheOldKeyInTheSameBatchAndNothingHiddenIsCopied() {
        ModelView view = new ModelView(1).write(0, "1", row("a", "x")).run();
        view.batchBytes = 1;

        view.failOver().run().log.clear();
        view.write(0, "1", row("b", "y"), new RecordHeader("trace", ModelView.bytes("secret")))
                .step(false);

        assertThat(view.log).map(it -> ViewRecord.of(it).key()).containsExactly("a/1", "b/1", ViewRecord.CHECKPOINT);
        assertThat(view.rows()).containsExactly("b/1={'v':'y'}");
        assertThat(view.log.get(1).headers()).extracting(Header::key).containsExactly("source");
    }

    @Test
    void idsAndTenantsDoNotDependOnTheirForm() {
        ModelView view = new ModelView(1)
                .write(0, "{'schema':{'type':'struct','doc':'old'},'payload':{'b':2,'a':1}}", "{'t':1,'v':0}")
                .write(0, "{'a': '1', 'b': 2}", "{'t': '1', 'v' : [1541815603606036481, {'}':'\\''}] }")
                .write(0, "{'a':'1,2','b':null}", "{'t':1.0,'v':1.10}")
                .write(0, "x/y", "{'t':'1/*'}")
                .write(0, "z", "{'t':null,'v':'é\\n'}")
                .run();

        assertThat(view.rows())
                .containsExactlyInAnyOrder(
                        "1/1,2={'v':[1541815603606036481, {'}':'\\''}]}",
                        "1/1%2C2,%null={'v':1.10}",
                        "1%2F%2A/x%2Fy={'v':null}",
                        "/z={'v':'é\\n'}");
    }

    @Test
    void connectsLogicalTypesAreApplied() {
        String decimal =
                "{'field':'v','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}}";
        String schema = "{'type':'struct','fields':[{'field':'after','type':'struct','fields':[" + decimal + "]}]}";
        ModelView view = new ModelView(1)
                .write(0, "1", "{'schema':" + schema + ",'payload':" + event("r", 1, row("a", "B8Y=")) + "}");

        assertThat(view.run().rows()).containsExactly("a/1={'v':19.90}");
    }

    @Test
    void aTenantThatMayStandForNullHaltsUntilItIsAcceptedOrSkipped() {
        ModelView view = withDefaultTenant(true).run();
        assertThat(view.rows()).containsExactly("b/1={'v':'x'}");
        assertThat(view.status().remedy()).contains("--accept-default-tenant");
        view.configs.put(ViewDefinition.ACCEPT_DEFAULT_TENANT, "true");
        assertThat(view.run().rows()).containsExactly("a/1={'v':'y'}");

        assertThat(withDefaultTenant(true).run().skip().rows()).isEmpty();
        assertThat(withDefaultTenant(false).run().rows()).containsExactly("a/1={'v':'y'}");
    }

    private static ModelView withDefaultTenant(boolean isNullable) {
        String head = "{'schema':{'type':'struct','fields':[{'field':'after','type':'struct','fields':["
                + "{'field':'t','type':'string','default':'a','optional':" + isNullable + "}]}]},'payload':";
        return new ModelView(1)
                .write(0, "1", head + event("c", 1, row("b", "x")) + "}")
                .write(0, "1", head + event("u", 2, row("a", "y")) + "}");
    }

    @Test
    void aStoreDeletesManyLargeRowsInBatchesOfBoundedSize() {
        ModelView view = new ModelView(1);
        IntStream.range(0, 40).forEach(id -> view.write(0, key(id), row("a", "x".repeat(200_000))));

        assertThat(view.run().write(0, null, event("t", 1, null)).run().rows()).isEmpty();
        assertThat(view.largestStoreBatch).isLessThan(5 << 20);
        assertThat(view.write(0, key(39), row("a", "y")).run().status().rows()).isOne();
    }

    @Test
    void eachFormOfDeletionRemovesTheRow() {
        for (String deletion : Arrays.asList(
                null, "null", "{'schema':null,'payload':null}", event("d", 2, null), "{'__deleted':'true'}")) {
            ModelView view = new ModelView(1)
                    .write(0, "1", row("a", "x"))
                    .run()
                    .write(0, "1", deletion)
                    .run();

            assertThat(view.live()).as(deletion).containsOnlyKeys(ViewRecord.CHECKPOINT);
        }
    }

    @Test
    void aPoisonRecordRemovesItsRowAndIsReportedUntilTheNext() {
        for (String poison : List.of(
                "secret",
                "['secret']",
                "{'v':'secret'}",
                "{'t':['secret']}",
                event("u", 1, "'secret'"),
                row("a", "x".repeat(1 << 20)))) {
            ModelView view = new ModelView(1)
                    .write(0, "1", row("a", "x"))
                    .write(0, "1", poison)
                    .run()
                    .failOver()
                    .run();

            assertThat(view.rows()).isEmpty();
            assertThat(view.status().unreadableRows()).isOne();
            assertThat(view.status().lastUnreadable())
                    .startsWith("offset 1 of partition 0: ")
                    .doesNotContain("secret");
            assertThat(view.write(0, "1", row("a", "y")).run().status().unreadableRows())
                    .isZero();
        }
    }

    @Test
    void anUnreadableKeyHaltsEachLeaderUntilItIsSkipped() {
        for (String key : Arrays.asList(null, "{'id':", "{'other':1}", "\0\1", "k".repeat(2_000))) {
            ModelView view = new ModelView(1)
                    .write(0, key(1), row("a", "x"))
                    .write(0, key, row("a", "y"))
                    .write(0, key(2), row("a", "z"));

            assertThat(view.run().failOver().run().status().state()).as(key).isEqualTo(State.HALTED);
            assertThat(view.rows()).containsExactly("a/1={'v':'x'}");
            assertThat(view.skip().rows()).containsExactly("a/1={'v':'x'}", "a/2={'v':'z'}");
            assertThat(view.write(0, key, row("a", "y")).run().status().skip()).isEqualTo("0:3");
        }
    }

    @Test
    void aDeletionHidesOlderRecordsUntilAllPartitionsHavePassedIt() {
        ModelView view = new ModelView(2).write(0, "1", row("a", "old")).write(1, "1", null);
        view.unavailable.add(0);
        view.run().nowMs += 2 * Deriver.NOTE_RETENTION_MS;
        view.run().failOver().run().unavailable.clear();

        assertThat(view.run().rows()).isEmpty();
        view.nowMs += 2 * Deriver.NOTE_RETENTION_MS;
        assertThat(view.run().live()).containsOnlyKeys(ViewRecord.CHECKPOINT);
    }

    @Test
    void offsetsDecideWithinAPartition() {
        ModelView view = new ModelView(2).writeAt(9, 0, "1", row("a", "x")).writeAt(5, 0, "1", row("a", "y"));

        assertThat(view.run().rows()).containsExactly("a/1={'v':'y'}");
    }

    @Test
    void aTruncationResumesAndKeepsTheLaterRowsOfItsMillisecond() {
        ModelView view = new ModelView(3);
        IntStream.range(0, 30).forEach(id -> view.writeAt(7, id % 3, key(id), event("c", 1, row("a", "old"))));
        view.unavailable.add(2);
        view.writeAt(7, 0, key(99), event("c", 3, row("a", "new"))).run().writeAt(7, 1, null, event("t", 2, null));
        view.batchBytes = 300;

        view.failOver().step(false);
        assertThat(view.rows()).hasSizeBetween(2, 20);
        view.failOver().run().unavailable.clear();

        assertThat(view.run().rows()).containsExactly("a/99={'v':'new'}");
    }

    @Test
    void anUnchangedLongValueComesFromThePreviousRow() {
        ModelView view = new ModelView(1)
                .write(0, key(1), event("c", 1, row("a", "long")))
                .write(0, key(1), event("u", 2, row("b", UNCHANGED)))
                .run()
                .write(0, key(1), event("u", 3, row("c", UNCHANGED)))
                .write(0, key(2), event("u", 4, row("c", UNCHANGED)))
                .write(0, key(3), event("c", 5, row("typed", UNCHANGED)))
                .run();

        assertThat(view.rows()).containsExactly("c/1={'v':'long'}", "typed/3={'v':'" + UNCHANGED + "'}");
        assertThat(view.status().lastUnreadable()).contains("offset 3", "no earlier version");
    }

    @Test
    void aLongValueThatCompactionHasRemovedIsNotReplacedByAnOlderOne() {
        ModelView view = withRowOfTenantA()
                .write(0, key(1), event("d", 2, null))
                .write(0, key(1), null)
                .write(0, key(1), event("c", 3, row("b", "of b")))
                .write(0, key(2), event("c", 4, row("a", "other")))
                .write(0, key(1), event("u", 5, row("b", UNCHANGED)))
                .compact(0, 6);
        view.readRecords = 1;

        view.step(false); // The next leader reads no gap.
        assertThat(view.failOver().run().rows()).containsExactly("a/2={'v':'other'}");
        assertThat(view.status().unreadableRows()).isOne();
        assertThat(view.status().lastUnreadable()).contains("offset 5", "compaction of the source");
    }

    @Test
    void aGapLeavesTheLongValuesOfLaterRowsAndLaterUpdates() {
        for (boolean isImported : List.of(false, true)) {
            ModelView view = withRowOfTenantA()
                    .write(0, key(2), event("c", 2, row("a", "removed")))
                    .write(0, key(2), event("u", 3, row("a", "after the gap")))
                    .compact(0, 3)
                    .write(0, key(2), event("u", 4, row("b", UNCHANGED)));
            view.isImported = isImported;

            view.run().write(0, key(1), event("u", 5, row("c", UNCHANGED)));

            assertThat(view.run().rows()).containsExactly("b/2={'v':'after the gap'}", "c/1={'v':'of a'}");
        }
    }

    @Test
    void aMirrorMayCopyTheReplacingRecordLongAfterTheGap() {
        ModelView view = withRowOfTenantA()
                .write(0, key(1), event("u", 2, row("b", "of b")))
                .write(0, key(2), event("c", 3, row("a", "other")))
                .write(0, key(1), event("u", 4, row("b", UNCHANGED)))
                .compact(0, 4);
        view.isImported = true;
        Map.Entry<Long, SimpleRecord> late = view.source.getFirst().pollLastEntry();

        view.run().source.getFirst().put(late.getKey(), late.getValue());

        assertThat(view.run().rows()).containsExactly("a/2={'v':'other'}");
    }

    private static ModelView withRowOfTenantA() {
        return new ModelView(1)
                .write(0, key(1), event("c", 1, row("a", "of a")))
                .run();
    }

    @Test
    void aRepeatedUpdateDoesNotShowALaterTenantsValue() {
        ModelView view = new ModelView(1)
                .write(0, key(1), event("c", 1, row("a", "of a")))
                .write(0, key(1), event("u", 2, row("a", UNCHANGED)))
                .write(0, key(1), event("u", 3, row("b", "of b")))
                .write(0, key(1), event("u", 2, row("a", UNCHANGED)));

        assertThat(view.run().rows()).containsExactly("b/1={'v':'of b'}");
    }

    @Test
    void aNewKeyWaitsForItsLongValueInAnotherPartition() {
        ModelView view = new ModelView(2)
                .write(0, key(2), event("c", 1, row("a", "outdated")))
                .run();
        view.write(0, key(2), event("u", 2, row("a", "long"))).unavailable.add(0);
        changeKey(view, 3, 2, 1, "a");
        view.write(0, key(2), event("c", 4, row("b", "other")));

        assertThat(view.run().status().state()).isEqualTo(State.BEHIND);
        view.unavailable.clear();
        assertThat(view.run().rows()).containsExactly("a/1={'v':'long'}", "b/2={'v':'other'}");
    }

    @Test
    void aNewKeyGetsItsLongValueAlthoughAnAddedPartitionHasReusedTheOldKey() {
        ModelView view = new ModelView(1)
                .write(0, key(1), event("c", 1, row("a", "long")))
                .run();
        changeKey(view, 2, 1, 2, "a");
        view.source.add(new TreeMap<>());
        view.write(1, key(1), event("c", 3, row("b", "other"))).unavailable.add(0);
        view.run().unavailable.clear();

        assertThat(view.run().rows()).containsExactly("a/2={'v':'long'}", "b/1={'v':'other'}");
    }

    @Test
    void aRestartedConnectorMayRepeatAnyPartOfItsChanges() {
        TestOptions.seeds(30).forEach(seed -> {
            Random random = new Random(seed);
            ModelView view = new ModelView(1 + random.nextInt(3));
            Map<Integer, Map.Entry<Integer, String>> table = new TreeMap<>();
            long repeatedFromMs = 0;
            for (int lsn = 1; lsn <= 60; lsn++) {
                repeatedFromMs = lsn == 30 ? view.nowMs : repeatedFromMs;
                change(view, table, lsn, random);
            }
            List<String> rows = view.run().rows();

            assertThat(view.repeatAfter(repeatedFromMs).run().rows())
                    .as("seed %d", seed)
                    .isEqualTo(rows);
        });
    }

    @Test
    void consentToALostStartDoesNotCoverALaterGap() {
        ModelView view = new ModelView(1).write(0, "1", row("a", "x")).write(0, "2", row("a", "x"));
        view.starts.put(0, 1L);
        view.configs.put(ViewDefinition.ACCEPT_INCOMPLETE, "true");
        view.run()
                .write(0, "3", row("a", "x"))
                .write(0, "4", row("a", "x"))
                .starts
                .put(0, 3L);

        assertThat(view.run().status().cause()).contains("lost records from offset 2");
        assertThat(view.skip().rows()).containsExactly("a/2={'v':'x'}", "a/4={'v':'x'}");
    }

    @Test
    void compactionOfTheSourceHaltsOnlyAViewThatMayHaveMissedATombstone() {
        for (long pauseMs : List.of(0L, 100_000L)) {
            ModelView view = new ModelView(1).write(0, "1", row("a", "x"));
            view.tombstonesMs = OptionalLong.of(60_000);
            view.run()
                    .write(0, "2", row("a", "x"))
                    .write(0, "2", row("a", "y"))
                    .source
                    .getFirst()
                    .remove(1L);
            view.nowMs += pauseMs;

            assertThat(view.failOver().run().status().state()).isEqualTo(pauseMs == 0 ? State.CURRENT : State.HALTED);
            assertThat(view.skip().rows()).hasSize(2);
        }
    }

    @Test
    void aCopyAdoptsOnlyACopyOfItsSourceAndOnlyOnce() {
        ModelView same = copied().write(0, "3", row("a", "x")).run();
        assertThat(same.rows()).hasSize(3);
        same.sourceId = new Uuid(5, 5);
        same.source.getFirst().clear();
        assertThat(same.failOver().run().status().cause()).contains("another of that name");

        ModelView shorter = copied();
        shorter.source.getFirst().pollLastEntry();
        assertThat(shorter.run().status().cause()).contains("ahead of its source");

        ModelView other = copied();
        other.source.getFirst().pollLastEntry();
        other.write(0, "8", row("a", "x")).write(0, "9", row("a", "x"));
        assertThat(other.run().status().cause()).contains("another of that name");
        assertThat(other.rows()).hasSize(2);
    }

    @Test
    void aRestoredSourceContinuesItsView() {
        ModelView view = withTwoRows();
        view.starts.put(0, 1L);
        view.sourceId = new Uuid(4, 4);
        assertThat(view.write(0, "3", row("a", "x")).run().rows()).hasSize(3);

        view.starts.put(0, 3L);
        view.sourceId = new Uuid(5, 5);
        assertThat(view.failOver().write(0, "4", row("a", "x")).run().rows()).hasSize(4);
    }

    @Test
    void aSourceThatIsStillBeingRestoredIsAwaited() {
        ModelView view = withTwoRows();
        view.sourceId = new Uuid(4, 4);
        view.isImported = true;
        Map.Entry<Long, SimpleRecord> late = view.source.getFirst().pollLastEntry();
        assertThat(view.run().status().cause()).contains("still being restored");

        view.source.getFirst().put(late.getKey(), late.getValue());
        assertThat(view.write(0, "3", row("a", "x")).run().rows()).hasSize(3);
    }

    @Test
    void aNewSourceOfTheSameNameIsNeverAdopted() {
        ModelView view = withTwoRows();
        view.sourceId = new Uuid(4, 4);
        view.source.getFirst().clear();
        for (int id = 5; id < 10; id++) {
            assertThat(view.run().status().cause()).contains("another of that name");
            view.write(0, Integer.toString(id), row("b", "x"));
        }
        view.starts.put(0, 4L);

        assertThat(view.failOver().run().status().cause()).contains("another of that name");
        assertThat(view.rows()).hasSize(2);
    }

    @Test
    void aRestoredSourceContinuesItsViewAfterAnotherTopicWithMorePartitions() {
        ModelView view = withTwoRows();
        NavigableMap<Long, SimpleRecord> backup = view.source.set(0, new TreeMap<>());
        view.source.add(new TreeMap<>());
        view.sourceId = new Uuid(4, 4);
        assertThat(view.write(1, "9", row("b", "x")).run().status().cause()).contains("another of that name");

        view.source.clear();
        view.source.add(backup);
        view.sourceId = new Uuid(5, 5);
        assertThat(view.write(0, "3", row("a", "x")).run().rows()).hasSize(3);

        view.source.add(new TreeMap<>());
        view.sourceId = new Uuid(6, 6);
        assertThat(view.write(1, "4", row("a", "x")).run().rows()).hasSize(4);
    }

    private static ModelView withTwoRows() {
        return new ModelView(1)
                .write(0, "1", row("a", "x"))
                .write(0, "2", row("a", "x"))
                .run();
    }

    private static ModelView copied() {
        ModelView view = withTwoRows().failOver();
        view.viewId = new Uuid(3, 3);
        view.sourceId = new Uuid(4, 4);
        return view;
    }

    @Test
    void aViewBuildsIsCurrentAndFallsBehindWhenItsLeaderHangs() {
        ModelView view = new ModelView(1).write(0, "1", row("a", "x")).write(0, "2", row("a", "x"));
        view.readRecords = 1;

        view.step(false);
        assertThat(view.status())
                .extracting(ViewStatus::state, ViewStatus::doneRecords, ViewStatus::lagRecords)
                .containsExactly(State.BUILDING, 1L, 1L);
        assertThat(view.run().status().state()).isEqualTo(State.CURRENT);
        view.nowMs += ViewProgress.MAX_LAG_MS + 1;
        assertThat(view.status().state()).isEqualTo(State.BEHIND);
    }

    @Test
    void aLastingLagAndUnreadableRowsAreProblemsUntilTheyEnd() {
        long lateMs = ViewProblems.REPORTED_LAG_MS + 1;
        ModelView view = new ModelView(1).write(0, "1", row("a", "x")).write(0, "2", row("a", "x"));
        view.readRecords = 1;
        view.step(false);
        assertThat(ViewProblems.of(view.status(), lateMs))
                .as("a long first build")
                .isEmpty();

        view.run().nowMs += lateMs;
        assertOneProblem(view, lateMs, "view-behind", "more changes than it can apply");
        view.unavailable.add(0);
        assertThat(ViewProblems.of(view.run().status(), lateMs - 1)).isEmpty();
        assertOneProblem(view, lateMs, "view-behind", "partition 0 of the source cannot be read");

        view.unavailable.clear();
        assertOneProblem(view.write(0, "1", "no JSON").run(), 0, "view-rows-unreadable", "lacks rows");
        assertThat(ViewProblems.of(view.write(0, "1", null).run().status(), 0)).isEmpty();
    }

    private static void assertOneProblem(ModelView view, long behindMs, String code, String text) {
        assertThat(ViewProblems.of(view.status(), behindMs))
                .singleElement()
                .asString()
                .contains(code, text);
    }

    @Test
    void anUnavailableRegistryDelaysARecordAndAnUnknownSchemaHaltsOnlyAnImport() {
        assertThatThrownBy(() -> withUnknownSchema(false, false)).hasMessageContaining("registry is unavailable");
        String defect = "its value cannot be decoded: the registry has no schema with id 7";
        assertThat(withUnknownSchema(true, false)).isEqualTo(new Change.Unreadable(defect, false));
        assertThat(withUnknownSchema(true, true)).isEqualTo(new Change.Unreadable(defect, true));
    }

    private Change.Action withUnknownSchema(boolean isAvailable, boolean isImported) {
        SchemaLookup registry = (SchemaLookup) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SchemaLookup.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "isUsed" -> true;
                    case "catchUp" ->
                        isAvailable
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(new IOException("no leader"));
                    default -> Optional.empty();
                });
        SourceDecoder decoder = new ModelView(1).decoder(new RegistryLag(registry), isImported);
        Record record = record(ModelView.bytes("1"), new byte[] {0, 0, 0, 0, 7, 2});
        Vertx vertx = Vertx.vertx();
        try {
            Promise<Change> change = Promise.promise();
            vertx.runOnContext(
                    here -> RegistryLag.retrying(() -> vertx.executeBlocking(() -> decoder.decode(0, 0, record)))
                            .onComplete(change));
            return change.future().await().action();
        } finally {
            vertx.close().await();
        }
    }

    private static Record record(byte[] key, byte[] value) {
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(key, value))
                .records()
                .iterator()
                .next();
    }

    @Test
    void readsVersion1OfACheckpoint() {
        String sample =
                """
                {"version":1,"view":"AAAAAAAAAAEAAAAAAAAAAQ","source":"AAAAAAAAAAIAAAAAAAAAAg","positions":[[7,1,1000]],"built":true,\
                "completeMs":2000,"rows":3,"unreadableRows":0,"lastUnreadable":"","keys":"the fields [id]","truncation":"020406080a"}""";

        assertThat(Checkpoint.decode(sample))
                .isEqualTo(new Checkpoint(
                        new Uuid(1, 1),
                        new Uuid(2, 2),
                        List.of(new Checkpoint.Place(7, 1, 1000)),
                        true,
                        2000,
                        new Checkpoint.Contents(3, 0, "", "the fields [id]", new Stamp(1, 2, 3, 4, 5))));
    }

    @Test
    void damagedRecordsGiveValidRowsOrErrors() {
        Random random = new Random(TestOptions.seed());
        SourceDecoder decoder = new ModelView(1).decoder();
        byte[] alphabet = ModelView.bytes("{}[]':,\\ 0e-.nuÿ\0");
        for (int i = 0; i < TestOptions.size(3_000, 300_000); i++) {
            byte[][] parts = {
                ModelView.bytes(key(12345)), ModelView.bytes(event("u", 1234, "{'t':1234,'v':[12.5,'abc']}"))
            };
            byte[] damaged = parts[random.nextInt(2)];
            damaged[random.nextInt(damaged.length)] = alphabet[random.nextInt(alphabet.length)];
            Record record = record(parts[0], parts[1]);

            if (decoder.decode(0, 0, record).action() instanceof Change.Put put) {
                assertThat(new JsonObject(put.row()).fieldNames()).containsExactly("v");
                assertThat(put.key()).matches("[^/\\x00]*/[^/]*");
            }
        }
    }

    /** The judge is a map that gets the same changes. Partitions lag and are added, batches are lost, and leaders change. */
    @Test
    void aViewEqualsItsTable() {
        TestOptions.seeds(60).forEach(seed -> {
            Map<Integer, Map.Entry<Integer, String>> table = new TreeMap<>();
            ModelView view = runWithFaults(seed, table, false);

            assertThat(view.rows()).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(rowsOf(table));
            assertThat(view.status())
                    .as("seed %d", seed)
                    .extracting(ViewStatus::state, ViewStatus::rows, ViewStatus::unreadableRows)
                    .containsExactly(State.CURRENT, (long) table.size(), 0L);
        });
    }

    @Test
    void aViewThatCompactionOvertakesHasNoWrongRowAndCountsTheMissingOnes() {
        TestOptions.seeds(100).forEach(seed -> {
            Map<Integer, Map.Entry<Integer, String>> table = new TreeMap<>();
            ModelView view = runWithFaults(seed, table, true);

            assertThat(view.rows()).as("seed %d", seed).isSubsetOf(rowsOf(table));
            assertThat(view.status().rows() + view.status().unreadableRows())
                    .as("seed %d", seed)
                    .isEqualTo(table.size());
        });
    }

    private static ModelView runWithFaults(
            long seed, Map<Integer, Map.Entry<Integer, String>> table, boolean compacts) {
        Random random = new Random(seed);
        ModelView view = new ModelView(1 + random.nextInt(3));
        view.batchBytes = 1 << random.nextInt(6, 13);
        view.readRecords = 1 + random.nextInt(8);
        for (int lsn = 1; lsn <= 120; lsn++) {
            change(view, table, lsn, random);
            switch (random.nextInt(20)) {
                case 0 -> view.failOver();
                case 1 -> view.step(true);
                case 2 -> view.unavailable.add(random.nextInt(3));
                case 3 -> view.unavailable.clear();
                case 4, 5, 6, 7, 8, 9 -> view.step(false);
                default -> {}
            }
            if (compacts && random.nextInt(5) == 0) {
                int partition = random.nextInt(view.source.size());
                view.compact(partition, view.end(partition) - random.nextInt(4));
            }
            if (lsn == 60 && random.nextBoolean()) {
                view.source.add(new TreeMap<>());
            }
        }
        view.unavailable.clear();
        if (compacts) {
            // A new key cannot tell a deletion that compaction has removed from one that is late.
            view.run().nowMs += SourcePartition.LATE_DELETION_MS;
        }
        return view.run();
    }

    private static List<String> rowsOf(Map<Integer, Map.Entry<Integer, String>> table) {
        return table.entrySet().stream()
                .map(it -> it.getValue().getKey() + "/" + it.getKey() + "={'v':'"
                        + it.getValue().getValue() + "'}")
                .toList();
    }

    private static void change(
            ModelView view, Map<Integer, Map.Entry<Integer, String>> table, long lsn, Random random) {
        int id = random.nextInt(12);
        int other = random.nextInt(12);
        int tenant = random.nextInt(3);
        int partition = id % view.source.size();
        int choice = random.nextInt(100);
        Map.Entry<Integer, String> old = table.remove(id);
        if (choice == 0) {
            table.clear();
            view.write(partition, null, event("t", lsn, null));
        } else if (old == null || choice < 20) {
            table.put(id, Map.entry(tenant, "v" + lsn));
            view.write(partition, key(id), event(old == null ? "c" : "u", lsn, row(tenant, "v" + lsn)));
        } else if (choice < 40) {
            view.write(partition, key(id), event("d", lsn, null)).write(partition, key(id), null);
        } else if (other != id && !table.containsKey(other)) {
            table.put(other, Map.entry(tenant, old.getValue()));
            changeKey(view, lsn, id, other, tenant);
        } else {
            table.put(id, Map.entry(tenant, old.getValue()));
            view.write(partition, key(id), event("u", lsn, row(tenant, UNCHANGED)));
        }
    }
}
