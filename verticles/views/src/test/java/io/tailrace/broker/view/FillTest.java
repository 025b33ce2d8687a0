// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import io.tailrace.protocol.view.ViewStatus;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class FillTest {

    private static final String UNCHANGED = "'__debezium_unavailable_value'";

    private ModelView view = new ModelView(1);
    private int lsn;

    /** Writes an event of PostgreSQL's connector without a schema, and without the old row. */
    private void write(String operation, int id, String columns) {
        lsn++;
        view.write(
                id % view.source.size(),
                "" + id,
                "{'before':null,'after':{'t':'a',%s},'source':{'connector':'postgresql','table':'x','lsn':%d,'ts_ms':%d},'op':'%s','ts_us':%d}"
                        .formatted(columns, lsn, lsn, operation, lsn));
    }

    private ModelView add(String columns) {
        view.run().configs.merge(ViewDefinition.COLUMNS, "," + columns, String::concat);
        return view;
    }

    private ViewStatus.Columns columns() {
        return view.status().columns().orElseThrow();
    }

    private void assertFilled(String... rows) {
        assertThat(view.run().rows()).containsExactly(rows);
        assertThat(view.filledColumns()).contains("w");
        assertThat(columns().unfilled()).isEmpty();
        assertThat(view.live()).doesNotContainKey(ViewKeys.FILL);
        assertThat(view.live().get(ViewRecord.CHECKPOINT)).startsWith("{\"version\":1,");
    }

    private void assertStuck(long lacking, String remedy, String... rows) {
        assertThat(view.run().failOver().run().rows()).containsExactly(rows);
        assertThat(view.filledColumns()).doesNotContain("w");
        assertThat(view.status().state()).isEqualTo(ViewStatus.State.CURRENT);
        assertThat(columns().isStuck()).isTrue();
        assertThat(columns().unfilledRows()).isEqualTo(lacking);
        assertThat(columns().cause()).contains(remedy);
        assertThat(ViewProblems.of(view.status(), 0)).singleElement().asString().contains("view-columns-unfilled");
    }

    @Test
    void aFillRestsForAboutHalfOfItsTime() {
        for (int id = 0; id < 1_500; id++) {
            view.write(0, "" + id, "{'t':'a','v':1,'w':2}");
        }
        view.readRecords = 10_000;
        view.batchBytes = 1 << 24;
        add("w").step(false);

        int steps = 0;
        int restingSteps = 0;
        for (; !view.filledColumns().contains("w") && steps < 100; steps++) {
            int records = view.log.size();
            view.step(false);
            restingSteps += view.log.size() == records ? 1 : 0;
        }

        assertThat(view.filledColumns()).contains("w");
        assertThat(restingSteps).isPositive().isBetween(steps / 3, steps * 2 / 3);
    }

    @Test
    void oldRowsGetTheirValuesAndKeepTheirTimestamps() {
        view.write(0, "1", "{'t':'a','v':1,'w':'one','hidden':0}").write(0, "2", "{'t':'a','v':2}");
        long writtenMs = add("w").log.getFirst().timestamp();
        assertThat(view.filledColumns()).containsExactly("v");

        assertFilled("a/1={'v':1,'w':'one'}", "a/2={'v':2,'w':null}");
        assertThat(view.log)
                .filteredOn(it -> !ViewKeys.isReserved(it.key()))
                .hasSize(4)
                .allMatch(it -> it.timestamp() == writtenMs);
    }

    @Test
    void ofRecordsWithOneTimestampOnlyTheLastGivesItsValue() {
        view.budgetBytes = 1;
        view.batchBytes = 64;
        for (int i = 0; i < 600; i++) {
            view.writeAt(5, 0, i < 2 ? "1" : "2", "{'t':'a','v':0,'w':" + i + "}");
        }
        add("w");
        for (int i = 0; i < 400; i++) {
            view.step(false);
        }

        assertFilled("a/1={'v':0,'w':1}", "a/2={'v':0,'w':599}");
        assertThat(view.log)
                .map(it -> ViewRecord.of(it).value())
                .filteredOn(it -> it != null && it.startsWith("{\"v\":0,"))
                .hasSize(2);
    }

    @Test
    void aRowWhoseRecordHasExpiredLacksTheColumnUntilItIsWrittenOrDeleted() {
        view.write(0, "1", "{'t':'a','v':1,'w':1}")
                .write(0, "2", "{'t':'a','v':2,'w':2}")
                .write(0, "3", "{'t':'a','v':3,'w':3}");
        add("w").starts.put(0, 2L);
        assertStuck(2, "new snapshot", "a/1={'v':1}", "a/2={'v':2}", "a/3={'v':3,'w':3}");

        view.write(0, "1", null).write(0, "2", "{'t':'a','v':2,'w':4}");
        assertFilled("a/2={'v':2,'w':4}", "a/3={'v':3,'w':3}");
    }

    @Test
    void anOmittedLongValueStaysAbsentAndDoesNotRemoveItsRow() {
        write("c", 1, "'v':1,'w':'long'");
        write("u", 1, "'v':2,'w':" + UNCHANGED);
        write("c", 2, "'v':1,'w':[1.5]");
        write("u", 2, "'v':2,'w':null");
        add("w");
        assertStuck(2, "new snapshot", "a/1={'v':2}", "a/2={'v':2}");

        write("u", 1, "'v':3,'w':" + UNCHANGED);
        write("u", 2, "'v':3,'w':null");
        assertStuck(2, "new snapshot", "a/1={'v':3}", "a/2={'v':3}");

        write("r", 1, "'v':3,'w':'long'");
        write("r", 2, "'v':3,'w':[1.5]");
        write("u", 1, "'v':4,'w':" + UNCHANGED);
        assertFilled("a/1={'v':4,'w':'long'}", "a/2={'v':3,'w':[1.5]}");
    }

    @Test
    void aColumnThatTheTableGotLaterIsNullInOlderRowsOnceAChangeShowsHowItWasAdded() {
        write("c", 1, "'v':1");
        add("w");
        write("c", 2, "'v':2");
        assertStuck(2, "Update one row", "a/1={'v':1}", "a/2={'v':2}");

        write("c", 3, "'v':3,'w':3");
        assertFilled("a/1={'v':1,'w':null}", "a/2={'v':2,'w':null}", "a/3={'v':3,'w':3}");
    }

    @Test
    void aRenamedColumnIsNotNullInOlderRowsOfAnyPartition() {
        view = new ModelView(2);
        write("c", 2, "'v':2,'old':2");
        write("c", 1, "'v':1,'w':1");
        add("w");

        assertStuck(1, "new snapshot", "a/1={'v':1,'w':1}", "a/2={'v':2}");
    }

    @Test
    void aGeneratedColumnThatOnlyTheSnapshotHasIsNotNullInChangedRows() {
        write("r", 1, "'v':1,'w':10");
        write("r", 2, "'v':2,'w':20");
        write("u", 2, "'v':3");
        add("w");

        assertStuck(1, "new snapshot", "a/1={'v':1,'w':10}", "a/2={'v':3}");
    }

    @Test
    void eachCopyOfARowIsFilled() {
        view.configs.putAll(Map.of(ViewDefinition.BY, "v.*"));
        view.write(0, "1", "{'v':[1,2],'w':5}");
        add("w");

        assertFilled("1/1={'v':[1,2],'w':5}", "2/1={'v':[1,2],'w':5}");
    }

    /** A restore or a mirror copies the compacted log, and gives both topics other ids. */
    @Test
    void aCopyFromTheMiddleOfAFillContinuesItAndLeavesNoRecordOfADeletedRow() {
        view = new ModelView(2);
        view.configs.put(ViewDefinition.BY, "v.*");
        view.write(0, "1", "{'v':[1,2],'w':1}").write(1, "2", "{'v':[2,3],'w':2}");
        view.write(1, "3", "{'v':[4,5],'w':3}");
        add("w").unavailable.add(1);
        assertThat(view.run().rows()).contains("1/1={'v':[1,2],'w':1}", "2/2={'v':[2,3]}");

        view.viewId = new Uuid(3, 3);
        view.sourceId = new Uuid(4, 4);
        view.failOver().write(1, "3", null).unavailable.clear();

        assertFilled(
                "1/1={'v':[1,2],'w':1}", "2/1={'v':[1,2],'w':1}", "2/2={'v':[2,3],'w':2}", "3/2={'v':[2,3],'w':2}");
        assertThat(view.status().rows()).isEqualTo(2);
    }

    @Test
    void aDefinitionThatIsOlderThanTheRowsHaltsUntilItHasTheirColumns() {
        view.write(0, "1", "{'t':'a','v':1,'w':1}");
        add("w").run().configs.put(ViewDefinition.COLUMNS, "v");

        view.failOver().write(0, "2", "{'t':'a','v':2,'w':2}").run();
        assertThat(view.status().remedy()).contains("views alter view --add-columns w");

        add("w");
        assertFilled("a/1={'v':1,'w':1}", "a/2={'v':2,'w':2}");
    }

    @Test
    void readsVersion2OfACheckpointWithItsNote() {
        view.write(0, "1", "{'t':'a','v':1,'w':1}");
        add("w").unavailable.add(0);
        String sample =
                """
                {"columns":{"w":[1,-2147483648,false]},"pass":"VALUES","partition":0,"until":9223372036854775807}""";

        assertThat(view.run().live()).containsEntry(ViewKeys.FILL, sample);
        assertThat(Fill.decode(sample).encode()).isEqualTo(sample);
        assertThat(view.live().get(ViewRecord.CHECKPOINT)).startsWith("{\"version\":2,");
        assertThat(columns().cause()).contains("partition 0 of the source cannot be read");
        view.failOver().unavailable.clear();
        assertFilled("a/1={'v':1,'w':1}");
    }

    /** Two columns are added while rows change, partitions lag, the source is compacted, batches are lost, and leaders change. */
    @Test
    void aViewShowsOnlyVersionsThatItsTableHasHadAndEndsWithAllColumns() {
        // With the first seed, compaction removes a row's record between two reads of a window.
        LongStream.concat(LongStream.of(2_701_925), TestOptions.seeds(80)).forEach(seed -> {
            Random random = new Random(seed);
            view = new ModelView(1 + random.nextInt(3));
            view.batchBytes = 1 << random.nextInt(6, 13);
            view.readRecords = 1 + random.nextInt(20);
            view.budgetBytes = 1L << random.nextInt(12, 21);
            Map<Integer, String> table = new TreeMap<>();
            Set<String> versions = new HashSet<>();
            int addition = random.nextInt(10, 150);
            for (int step = 0; step < 200; step++) {
                int id = random.nextInt(30);
                String row = "{'v':%d,'w':%d,'x':%d}".formatted(random.nextInt(2), step, -step);
                boolean isDeleted = random.nextInt(6) == 0;
                table.compute(id, (key, old) -> isDeleted ? null : "a/" + id + "=" + row);
                versions.add(table.get(id));
                view.writeAt(
                        step / 40, id % view.source.size(), "" + id, isDeleted ? null : row.replace("{", "{'t':'a',"));
                if (step == addition || step == addition + 20) {
                    view.configs.put(ViewDefinition.COLUMNS, step == addition ? "v,w" : "v,w,x");
                }
                disturb(random);
                if (step % 4 == 0) {
                    assertRightSoFar(seed, versions);
                }
            }
            view.unavailable.clear();

            assertThat(view.run().run().rows()).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(table.values());
            assertThat(columns().filled()).as("seed %d", seed).containsExactlyInAnyOrder("v", "w", "x");
        });
    }

    private void disturb(Random random) {
        int partition = random.nextInt(view.source.size());
        switch (random.nextInt(30)) {
            case 0 -> view.failOver();
            case 1 -> view.step(true);
            case 2 -> view.unavailable.add(partition);
            case 3, 4 -> view.unavailable.clear();
            case 5 -> view.compact(partition, view.end(partition) - random.nextInt(4));
            case 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 -> view.step(false);
            default -> {}
        }
    }

    /** A filled value belongs to the version that the row had, and a column counts as filled only if every row has it. */
    private void assertRightSoFar(long seed, Set<String> versions) {
        List<String> filled = view.filledColumns();
        for (String row : view.rows()) {
            JsonObject json = new JsonObject(row.substring(row.indexOf('=') + 1).replace('\'', '"'));
            assertThat(json.fieldNames()).as("seed %d", seed).containsAll(filled);
            String start = row.substring(0, row.length() - 1);
            assertThat(versions.stream().anyMatch(it -> it != null && it.startsWith(start)))
                    .as("seed %d: %s", seed, row)
                    .isTrue();
        }
    }
}
