// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewStatus.State;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A view never shows a value that the database does not have. The records have the forms that {@code PostgresViewsIT} gets. */
class SourceValuesTest {

    private static final String UNCHANGED = "__debezium_unavailable_value";
    private static final String DOUBLES = "'type':'array','items':{'type':'double','optional':true}";
    private static final String LONG_ARRAY = "[1.5" + ",1.5".repeat(500) + "]";

    private ModelView view = new ModelView(1);
    private String table = "tickets";
    private String columnV = "";
    private int partition;
    private int lsn;

    /** Writes an event of the current table. It has a schema if {@link #columnV} is set. */
    private void write(String operation, String key, String before, String after, Header... headers) {
        lsn++;
        String payload =
                "{'before':%s,'after':%s,'source':{'connector':'postgresql','db':'shop','schema':'public','table':'%s','lsn':%d,'ts_ms':%d},'op':'%s','ts_us':%d}"
                        .formatted(before, after, table, lsn, lsn, operation, lsn);
        String schema =
                "{'type':'struct','fields':[{'field':'after','type':'struct','fields':[{'field':'id','type':'int32'},"
                        + "{'field':'v','optional':true," + columnV + "}]}]}";
        view.write(
                partition,
                key,
                columnV.isEmpty() ? payload : "{'schema':" + schema + ",'payload':" + payload + "}",
                headers);
    }

    private void write(String operation, int id, String columns) {
        write(operation, key(id), null, row(id, columns));
    }

    private void delete(int id, String oldColumns) {
        write("d", key(id), "{'id':" + id + "," + oldColumns + "}", null);
        view.write(partition, key(id), null);
    }

    private static String key(int id) {
        return "{'id':" + id + "}";
    }

    private static String row(int id, String columns) {
        return "{'id':" + id + ",'t':'a'" + (columns.isEmpty() ? "" : ",") + columns + "}";
    }

    /** Each leader halts, and a new view is refused with the same words. */
    private void assertHalts(String cause, String remedy) {
        assertThat(view.run().failOver().run().status().state()).isEqualTo(State.HALTED);
        assertThat(view.status().cause()).contains(cause);
        assertThat(view.status().remedy()).contains(remedy, "tailrace views skip view");
        assertThat(view.preview(false).objections()).singleElement().asString().contains(cause, remedy);
    }

    private void assertCurrentWith(String... rows) {
        assertThat(view.run().rows()).containsExactlyInAnyOrder(rows);
        assertThat(view.status().state()).as(view.status().cause()).isEqualTo(State.CURRENT);
        assertThat(view.status().unreadableRows())
                .as(view.status().lastUnreadable())
                .isZero();
    }

    private void assertUnreadable(String defect) {
        assertThat(view.run().rows()).isEmpty();
        assertThat(view.status().unreadableRows()).isOne();
        assertThat(view.status().lastUnreadable()).contains(defect);
    }

    @Test
    void aGeneratedOrRenamedColumnHaltsUntilItsLossIsAccepted() {
        write("r", 1, "'v':100");
        view.run().failOver();
        write("c", 2, "");
        write("u", 1, "");

        assertHalts("lacks the column 'v'", "DROP EXPRESSION");
        assertThat(view.rows()).containsExactly("a/1={'v':100}");
        view.skip();
        assertCurrentWith("a/1={'v':null}", "a/2={'v':null}");
    }

    @Test
    void aGeneratedTenantHaltsBeforeItRemovesARow() {
        write("r", 1, "'v':1");
        write("u", key(1), null, "{'id':1,'v':2}");

        assertHalts("lacks the column 't'", "generated");
        assertThat(view.rows()).containsExactly("a/1={'v':1}");
    }

    @Test
    void aViewWithoutAHistoryOfColumnsComparesWithItsRow() {
        view.write(0, key(1), row(1, "'v':100"));
        write("u", 1, "");

        assertThat(view.run().status().cause()).contains("lacks the column 'v'");
    }

    @Test
    void aNewPartitionOfATableMustHaveTheColumnsOfTheOthers() {
        write("r", 1, "'v':100");
        table = "later";
        write("c", 2, "");

        assertHalts("lacks the column 'v'", "generated");
    }

    @Test
    void aNewNullableColumnIsNullInOlderLateAndRepeatedRecords() {
        view = new ModelView(2);
        view.unavailable.add(0);
        write("r", 1, "");
        write("c", 2, "");
        table = "shard";
        write("c", 5, "");
        table = "tickets";
        partition = 1;
        long repeatedFromMs = view.nowMs;
        write("c", 3, "");
        write("c", 4, "'v':4");
        view.run().unavailable.clear();
        view.run().repeatAfter(repeatedFromMs);
        table = "shard";
        write("c", 6, "");

        assertCurrentWith(
                "a/1={'v':null}",
                "a/2={'v':null}",
                "a/3={'v':null}",
                "a/4={'v':4}",
                "a/5={'v':null}",
                "a/6={'v':null}");
        assertThat(view.preview(false).objections()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void aColumnThatHasValuesInOlderRowsHaltsInEitherOrderOfReading(boolean isRenamed, boolean isOlderReadLater) {
        view = new ModelView(2);
        write("r", 1, isRenamed ? "'old':1" : "");
        write("r", 2, isRenamed ? "'old':2" : "");
        partition = 1;
        columnV = isRenamed ? "" : "'type':'int32','default':7";
        view.unavailable.add(isOlderReadLater ? 0 : 1);
        write("c", 3, "'v':3");
        view.run().unavailable.clear();

        assertHalts("'v' was renamed, or added with a value", "SET v = v");
        write("u", 1, "'v':1");
        write("u", 2, "'v':2");
        view.skip();
        assertCurrentWith("a/1={'v':1}", "a/2={'v':2}", "a/3={'v':3}");
    }

    @Test
    void aPlaceholderIsNotFilledFromARowThatLacksTheColumn() {
        write("r", 1, "");
        write("u", 1, "'v':'" + UNCHANGED + "'");

        assertUnreadable("no earlier version of the value");
    }

    @Test
    void anUnchangedArrayOfDatesComesFromThePreviousRow() {
        columnV = "'type':'array','items':{'type':'int32','optional':true,'name':'io.debezium.time.Date'}";
        write("c", 1, "'v':[20823,20824]");
        write("u", 1, "'v':" + Arrays.toString(ModelView.bytes(UNCHANGED)).replace(" ", ""));

        assertCurrentWith("a/1={'v':['2027-01-05','2027-01-06']}");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aNullThatMayBeAnUnchangedArrayRemovesTheRowUntilARecordHasIt(boolean hasSchema) {
        columnV = hasSchema ? DOUBLES : "";
        write("r", 1, "'v':" + LONG_ARRAY);
        assertThat(view.preview(false).objections()).isEmpty();
        assertThat(view.preview(false).warnings())
                .singleElement()
                .asString()
                .contains("long array in v", "IDENTITY FULL");
        write("u", 1, "'v':null");
        assertUnreadable("its column 'v' has null");
        assertThat(view.preview(false).objections()).singleElement().asString().contains("REPLICA IDENTITY FULL");
        write("u", 1, "'v':null");
        assertUnreadable("REPLICA IDENTITY FULL");

        write("u", key(1), row(1, "'v':" + LONG_ARRAY), row(1, "'v':" + LONG_ARRAY));
        assertCurrentWith("a/1={'v':" + LONG_ARRAY + "}");
        write("u", key(1), row(1, "'v':" + LONG_ARRAY), row(1, "'v':null"));
        assertCurrentWith("a/1={'v':null}");
        assertThat(view.preview(false).objections()).isEmpty();
        assertThat(view.preview(false).warnings()).isEmpty();
    }

    @Test
    void aNullIsBelievedAfterAShortArrayAndWhereDebeziumHasAPlaceholder() {
        columnV = DOUBLES;
        write("c", 1, "'v':[1.5,2.5]");
        write("u", 1, "'v':null");
        write("u", 1, "'v':null");
        columnV = "'type':'array','items':{'type':'int32','optional':true}";
        write("c", 2, "'v':[1" + ",1".repeat(1_000) + "]");
        write("u", 2, "'v':null");
        columnV = "";
        write("c", 3, "'v':'" + "long".repeat(1_000) + "'");
        write("u", 3, "'v':null");

        assertCurrentWith("a/1={'v':null}", "a/2={'v':null}", "a/3={'v':null}");
    }

    @Test
    void aNullArrayIsUnknownWithoutThePreviousRowAndAfterAChangedKey() {
        columnV = DOUBLES;
        write("u", 1, "'v':null");
        assertUnreadable("REPLICA IDENTITY FULL");

        write("c", 1, "'v':" + LONG_ARRAY);
        write("d", key(1), "{'id':1}", null, new RecordHeader("__debezium.newkey", ModelView.bytes(key(2))));
        lsn--;
        write("c", key(2), null, row(2, "'v':null"), new RecordHeader("__debezium.oldkey", ModelView.bytes(key(1))));
        assertUnreadable("its column 'v' has null");
    }

    @Test
    void aCompactedSourceWithPlaceholdersIsRefused() {
        write("c", 1, "'v':'long'");
        write("u", 1, "'v':'" + UNCHANGED + "'");

        assertThat(view.preview(false).objections()).isEmpty();
        assertThat(view.preview(true).objections()).singleElement().asString().contains("compaction", "IDENTITY FULL");
    }

    @Test
    void aDeclaredStringIsATextWhicheverRowsAreSampledAndThePreviewWarnsOfDecimals() {
        columnV = "'type':'string'";
        write("r", 1, "'v':'20'");
        write("r", 2, "'v':'9.5'");
        assertThat(view.preview(false).schemaTypes()).contains("v:text");
        assertThat(view.preview(false).warnings()).singleElement().asString().contains("--types v:numeric");

        write("r", 3, "'v':'09'");
        assertThat(view.preview(false).schemaTypes()).contains("v:text");
        assertThat(view.preview(false).warnings()).isEmpty();
    }

    @Test
    void thePreviewWarnsOfADefaultUntilItHasSeenThatNullIsKept() {
        columnV = "'type':'int32','default':7";
        write("r", 1, "'v':7");
        assertThat(view.preview(false).warnings())
                .singleElement()
                .asString()
                .contains("replace.null.with.default=false");
        write("r", 2, "'v':null");
        assertThat(view.preview(false).warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
            Date           | 2146033979           | 'infinity'
            Date           | -2147472691          | '-infinity'
            Date           | 2145042905           | '+5874897-12-31'
            MicroTimestamp | 9223372036854775807  | 'infinity'
            MicroTimestamp | -9223372036854775808 | '-infinity'
            Timestamp      | 9223372036825200000  | 'infinity'
            Timestamp      | -9223372036832400000 | '-infinity'
            MicroTime      | 86400000000          | '24:00:00'
            Time           | 86400000             | '24:00:00'
            """)
    void theLimitsOfATypeHaveTheDatabasesNames(String type, String stored, String shown) {
        columnV = "'type':'int64','name':'io.debezium.time." + type + "'";
        write("c", 1, "'v':" + stored);

        assertCurrentWith("a/1={'v':" + shown + "}");
    }

    @Test
    void aValueThatCannotBeDecodedRemovesItsRowOnlyIfItIsListed() {
        columnV = "'type':'struct','name':'io.debezium.data.VariableScaleDecimal'";
        write("c", 1, "'v':{'scale':1100,'value':'AQ=='}");
        assertUnreadable("too many digits");
        write("u", 1, "'v':null");
        assertUnreadable("REPLICA IDENTITY FULL");

        view.configs.put(ViewDefinition.COLUMNS, "id");
        write("u", 1, "'v':{'scale':1100,'value':'AQ=='}");
        assertCurrentWith("a/1={'id':1}");
    }

    @Test
    void anArrayOfSeveralDimensionsRemovesItsRow() {
        for (String lost : List.of("[null,null]", "['[Ljava.lang.String;@463c3386','[Ljava.lang.String;@6e069ec']")) {
            write("c", 1, "'v':" + lost);
            assertUnreadable("several dimensions");
        }
        write("c", 1, "'v':[null,1]");
        assertCurrentWith("a/1={'v':[null,1]}");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
            io.debezium.time.MicroTimestamp       | 1798761600000000           | 1798761600000000           | 2027-01-01T00:00:00
            io.debezium.time.Date                 | 2146033979                 | 2146033979                 | +5877611-06-21
            org.apache.kafka.connect.data.Decimal | 'AJY='                     | 1.50                       | 1.5
            io.debezium.data.VariableScaleDecimal | {'scale':1,'value':'GQ=='} | {'scale':1,'value':'GQ=='} | 2.5
            text                                  | 'a\\tb'                    | 'a\tb'                     | a%09b
            """)
    void aChangedKeyOfAnyTypeKeepsItsLongValues(String type, String stored, String inHeader, String id) {
        // Debezium's router adds the field "table" to keys, but not to headers.
        String key = "{'schema':{'type':'struct','fields':[{'field':'k','name':'" + type
                + "','parameters':{'scale':'2'}}]},'payload':{'id':%d,'k':" + stored + ",'table':'x'}}";
        String header = "{'id':%d,'k':" + inHeader + "}";
        write("c", key.formatted(1), null, row(1, "'v':'long'"));
        write(
                "d",
                key.formatted(1),
                null,
                null,
                new RecordHeader("__debezium.newkey", ModelView.bytes(header.formatted(2))));
        lsn--;
        write(
                "c",
                key.formatted(2),
                null,
                row(2, "'v':'" + UNCHANGED + "'"),
                new RecordHeader("__debezium.oldkey", ModelView.bytes(header.formatted(1))));

        assertCurrentWith("a/2," + id + ",x={'v':'long'}");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aDeletionWithAnInventedKeyHalts(boolean hasRowZero) {
        write("r", hasRowZero ? 0 : 2, "'v':'kept','email':'a@example.com'");
        write("r", 1, "'v':'deleted','email':'b@example.com'");
        delete(0, "'t':'a','v':null,'email':'b@example.com'");

        assertHalts("replica identity", "REPLICA IDENTITY FULL");
        assertThat(view.rows()).hasSize(2);
    }

    @Test
    void theRowWithTheKeyZeroCanBeDeletedWithEachSoundIdentityAlsoTwice() {
        columnV = "'type':'string','default':'open'";
        for (String old : List.of("'t':'','v':'open'", "'t':'a','v':'x','hidden':5", "'t':'','v':'x','hidden':null")) {
            write("c", 0, "'v':'x','hidden':5");
            long repeatedFromMs = view.run().nowMs;
            delete(0, old);
            view.run().repeatAfter(repeatedFromMs);

            assertCurrentWith();
            assertThat(view.preview(false).objections()).isEmpty();
        }
    }

    @Test
    void aTruncationRemovesOnlyTheRowsOfItsTableAlsoThoseThatAreReadLater() {
        view = new ModelView(2);
        view.batchBytes = 200;
        for (int id = 1; id <= 12; id++) {
            table = "log_" + id % 3;
            partition = id % 2;
            write("c", id, "'v':" + id);
        }
        view.unavailable.add(1);
        view.run();
        for (String truncated : List.of("log_1", "log_2")) {
            table = truncated;
            write("t", null, null, null);
        }
        write("c", 13, "'v':13");
        view.run().failOver().run().unavailable.clear();

        assertCurrentWith(IntStream.of(3, 6, 9, 12, 13)
                .mapToObj(id -> "a/" + id + "={'v':" + id + "}")
                .toArray(String[]::new));
    }

    @Test
    void aRowOfAnUnknownTableIsTruncatedOnlyInTheTablesOwnTopic() {
        view.write(0, key(1), row(1, "'v':1"));
        write("t", null, null, null);
        assertUnreadable("does not know the table");

        view = new ModelView(1);
        view.configs.put(ViewDefinition.SOURCE, "shop.public.tickets");
        view.write(0, key(1), row(1, "'v':1"));
        write("t", null, null, null);
        assertCurrentWith();
    }

    @Test
    void equalKeysInTwoTablesHaltButARowMayMoveBetweenThem() {
        write("c", 1, "'v':1");
        delete(1, "'v':null");
        table = "other";
        write("c", 1, "'v':2");
        view.run().repeatAfter(view.source.getFirst().firstEntry().getValue().timestamp() - 1);
        assertCurrentWith("a/1={'v':2}");
        assertThat(view.preview(false).objections()).isEmpty();

        table = "tickets";
        write("c", 1, "'v':3");
        assertHalts("a row of another table", "key.enforce.uniqueness=true");
        assertThat(view.rows()).containsExactly("a/1={'v':2}");
    }

    @Test
    void aStampBeginsWithTheFieldsThatRelease07HasStored() {
        byte[] old = {2, 4, 6, 8, 10};

        assertThat(Stamp.read(ByteBuffer.wrap(old))).isEqualTo(new Stamp(1, 2, 3, 4, 5, 0));
        assertThat(new Stamp(1, 2, 3, 4, 5, Long.MIN_VALUE).encode()).startsWith(old);
    }
}
