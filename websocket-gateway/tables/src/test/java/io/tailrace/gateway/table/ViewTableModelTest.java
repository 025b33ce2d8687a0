// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.lookup.RowScan;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.request.JsonFields;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.request.TableQueries;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares what pages have with a plain evaluation of their queries over the log, for rows in a store and on the heap. */
@Tag("slow")
final class ViewTableModelTest {

    private static final List<String> TENANTS = List.of("1/", "10/", "2/", "/");

    /** The memory allowed for each page of a list. A page with counts by a column takes about 3 kB. */
    private static final int PAGE_BYTES = 4_000;

    /** @param earlierKeys those of the row's copies that precede this one */
    private record Row(String key, Integer n, String s, long offset, List<String> earlierKeys) {
        Row(String key, Integer n, String s, long offset) {
            this(key, n, s, offset, List.of());
        }
    }

    private static final Map<String, Predicate<Row>> FILTERS = new TreeMap<>(Map.of(
            "{}", row -> true,
            "{'s':'a'}", row -> row.s.equals("a"),
            "{'n':1}", row -> Objects.equals(row.n, 1),
            "{'n':null}", row -> row.n == null,
            "{'n':2,'s':'ab'}", row -> Objects.equals(row.n, 2) && row.s.equals("ab"),
            "{'s':{'in':['a','']}}", row -> !row.s.equals("ab"),
            "{'n':{'ge':0}}", row -> row.n != null && row.n >= 0,
            "{},'or':[{'json':{'n':1}},{'json':{'s':'a'}}]", row -> Objects.equals(row.n, 1) || row.s.equals("a"),
            "{'s':'ab'},'or':[{'json':{'n':{'lt':0}}},{'or':[{'json':{'n':null}},{'json':{'n':2}}]}]",
                    row -> row.s.equals("ab") && (row.n == null || row.n < 0 || row.n == 2)));

    private static final Map<String, Predicate<Row>> SEARCHES =
            Map.of("", row -> true, "À", row -> row.s.contains("a"), "B a", row -> row.s.equals("ab"));

    private static final Comparator<Row> N_DOWN =
            Comparator.comparing(Row::n, Comparator.nullsLast(Comparator.reverseOrder()));

    private static final Map<String, Comparator<Row>> ORDERS = new TreeMap<>(Map.of(
            "", Comparator.comparing(Row::key),
            "n", Comparator.comparing(Row::n, Comparator.nullsLast(Comparator.naturalOrder())),
            "-n", N_DOWN,
            "s,-n", Comparator.comparing(Row::s).thenComparing(N_DOWN),
            "-s,-n", Comparator.comparing(Row::s).reversed().thenComparing(N_DOWN),
            "$key", Comparator.comparing(Row::key),
            "-$timestamp", Comparator.comparing(Row::offset).reversed()));

    /** @param countBy empty for none */
    private record Query(
            KeyScope scope,
            String filter,
            String order,
            int limit,
            boolean hasTotal,
            String search,
            String countBy,
            boolean hasSum) {
        Query(KeyScope scope, String filter, String order, int limit, boolean hasTotal) {
            this(scope, filter, order, limit, hasTotal, "", "", false);
        }

        JsonObject frame() {
            JsonObject frame = JsonObject.of("total", hasTotal, "search", search)
                    .put("filter", new JsonObject("{\"json\":" + filter.replace('\'', '"') + "}"))
                    .put("orderBy", order.isEmpty() ? null : new JsonArray(List.of(order.split(",", -1))))
                    .put("countBy", countBy.isEmpty() ? null : countBy)
                    .put("sum", hasSum ? "n" : null);
            return limit < 0 ? frame : frame.put("limit", limit);
        }

        Query withLimit(int rows) {
            return new Query(scope, filter, order, rows, hasTotal, search, countBy, hasSum);
        }
    }

    private final List<Row> history = new ArrayList<>();

    @TempDir
    private Path dir;

    private ModelView view;
    private TopicSchemas schemas;
    private int resumptions;
    private final Map<Integer, List<String>> keysById = new HashMap<>();

    @ParameterizedTest
    @EnumSource
    void pagesEqualTheirQueriesWhileRowsColumnsAndConnectionsChange(ModelView.Source source) {
        TestOptions.seeds(36).forEach(seed -> {
            try {
                run(source, seed, false);
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("-Dtailrace.seed=" + seed, failure);
            }
        });
        assertThat(resumptions).isGreaterThanOrEqualTo(TestOptions.seedCount(36) / 10);
    }

    /** With this seed, a look-up of rows is retried while a window has lost all its shown rows, and has not settled. */
    @Test
    void aLookUpIsRetriedWhileTheWindowIsUnsettled() {
        run(ModelView.Source.STORE, 2_701_472, true);
    }

    @Test
    void eachReaderGetsAndCountsARowOnceWhileItsPartiesChange() {
        TestOptions.seeds(24).forEach(seed -> {
            try {
                run(ModelView.Source.STORE, seed, true);
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("-Dtailrace.seed=" + seed, failure);
            }
        });
    }

    @Test
    void noTotalIsPublishedBetweenTheCopiesOfOneChange() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        view.limit(new RowScan.Limits(1, 1));
        useParties();
        writeShared(1, List.of("1", "2"), 5, "a");
        List<Page> pages = Stream.of(prefixes("1/", "2/", "10/"), prefixes(""))
                .map(scope -> open(new Query(scope, "{}", "n", 5, true, "", "", true)))
                .toList();

        for (int i = 0; i < 200; i++) {
            writeShared(
                    1, pick(List.of(List.of("1"), List.of("2", "1"), List.of("10", "1", "2"), List.of("2"))), 5, "a");
            while (view.step()) {
                pages.forEach(it -> checkTotals(it.query, it.received));
            }
        }
        pages.forEach(Page::check);
    }

    @Test
    void aQueryThatNamesAnAddedColumnIsRefusedUntilItIsFilledWhileOthersContinue() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        history.add(new Row("1/a", null, "a", 0));
        view.append("1/a", "{\"s\":\"a\"}");
        view.settle();
        Page old = open(new Query(prefixes("1/"), "{'s':'a'}", "", 5, true, "À", "s", false));
        List<Query> naming = List.of(
                new Query(prefixes("1/"), "{'n':null}", "", -1, false),
                new Query(prefixes("1/"), "{}", "n", -1, false),
                new Query(prefixes("1/"), "{}", "-n", 5, false),
                new Query(prefixes("1/"), "{},'or':[{'json':{'n':1}},{'json':{'s':'a'}}]", "", 0, true),
                new Query(prefixes("1/"), "{}", "", 0, false, "", "n", false),
                new Query(prefixes("1/"), "{}", "", 0, false, "", "", true),
                new Query(prefixes("1/"), "{}", "", 5, false, "", "", true));

        for (Query query : naming) {
            Page page = new Page(query);
            page.mayFail = true;
            page.proceed();
            view.settle();
            assertThat(page.state).as("%s", query).startsWith("unavailable: the column \"n\" was added");
        }
        old.check();

        write("1/a", 1, "a");
        view.settle();
        old.check();
        naming.forEach(query -> open(query).check());
    }

    @Test
    void aSearchOfAllColumnsIsPartialUntilAnAddedOneIsFilled() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        useParties();
        history.add(new Row("1/1", null, "a", 0));
        view.append("1/1", "{\"s\":\"a\",\"p\":[1]}");
        view.settle();

        List<Page> searches = Stream.of(-1, 5)
                .map(limit -> open(new Query(prefixes("1/"), "{}", "", limit, true, "À", "", false)))
                .toList();
        Page other = open(new Query(prefixes("1/"), "{}", "", 5, true));
        view.tick();
        view.settle();
        assertThat(searches).allSatisfy(it -> {
            assertThat(it.state).isEqualTo("partial");
            assertThat(it.shown()).map(Row::key).containsExactly("1/1");
        });
        assertThat(other.state).isEqualTo("live");

        writeShared(1, List.of("1"), 7, "a");
        for (int tick = 0; tick < 2; tick++) {
            view.settle();
            view.tick();
        }
        view.settle();
        searches.forEach(Page::check);
    }

    private void useParties() {
        keysById.clear();
        view.configs.putAll(
                Map.of(ViewDefinition.BY, "p.*", ViewDefinition.COLUMNS, "n,s,p", ViewDefinition.TYPES, "p:integer[]"));
    }

    /** Writes what a view's leader does for a row with these parties. */
    private void writeShared(int id, List<String> parties, Integer n, String s) {
        List<String> keys = s == null
                ? List.of()
                : (parties.isEmpty() ? List.of("") : parties)
                        .stream().map(it -> it + "/" + id).toList();
        for (String old : keysById.getOrDefault(id, List.of())) {
            if (!keys.contains(old)) {
                write(old, null, null);
            }
        }
        keysById.put(id, keys);
        for (int i = keys.size() - 1; i >= 0; i--) {
            history.add(new Row(keys.get(i), n, s, history.size(), keys.subList(0, i)));
            view.append(
                    keys.get(i),
                    "{\"n\":" + n + ",\"s\":\"" + s + "\",\"p\":" + parties + "}",
                    i == 0 ? new Header[0] : new Header[] {new RecordHeader(ViewKeys.COPY_HEADER, new byte[0])});
        }
    }

    private void run(ModelView.Source source, long seed, boolean hasParties) {
        boolean hasTenants = hasParties || seed % 4 != 0;
        view = new ModelView(source, seed * 7919, hasTenants, seed % 3 == 0 ? 24_000 : 1 << 20);
        if (source == ModelView.Source.STORE && seed % 5 < 2) {
            view.keepColumnsIn(dir.resolve("" + seed));
        }
        history.clear();
        if (hasParties) {
            useParties();
        }
        Random random = view.random;
        view.limit(new RowScan.Limits(pick(List.of(1, 3, 16, 100)), pick(List.of(1, 200, 100_000))));
        view.losesRequests = true;
        List<Query> queries = Stream.generate(() -> query(hasTenants)).limit(4).toList();
        List<Page> pages =
                Stream.generate(() -> new Page(pick(queries))).limit(6).toList();
        PagedList list = new PagedList(query(hasTenants).withLimit(pick(List.of(1, 2, 5))));
        Walk walk = new Walk(query(hasTenants).withLimit(pick(List.of(1, 3, 8))));
        int values = pick(List.of(3, 30));
        for (int round = 0; round < 8; round++) {
            for (int i = 0; i < 120; i++) {
                view.isDiskFull = round % 4 == 1 && i >= 30 && i < 100;
                if (view.isDiskFull && i % 6 == 0) {
                    view.tick();
                }
                int action = random.nextInt(100);
                if (action < 40 && hasParties) {
                    writeShared(
                            random.nextInt(12),
                            Stream.generate(() -> pick(List.of("1", "10", "2")))
                                    .limit(random.nextInt(4))
                                    .distinct()
                                    .toList(),
                            random.nextInt(5) == 0 ? null : random.nextInt(-values, values),
                            random.nextInt(8) == 0 ? null : pick(List.of("", "a", "ab")));
                } else if (action < 40) {
                    write(
                            (hasTenants ? pick(TENANTS) : "") + random.nextInt(hasTenants ? 12 : 30),
                            random.nextInt(5) == 0 ? null : random.nextInt(-values, values),
                            random.nextInt(round % 3 == 2 ? 2 : 8) == 0 ? null : pick(List.of("", "a", "ab")));
                } else if (action < 55) {
                    disturb(pick(action < 52 ? pages : list.pages));
                    if (round == 6 && i % 10 == 0) {
                        view.selections().all().stream().limit(i / 20).forEach(it -> it.source.pause());
                    }
                } else if (action < 57) {
                    // A longer list could exceed the node's memory for windows, and the node would refuse it.
                    if (list.pages.size() < view.memory.maxWindowBytes / PAGE_BYTES) {
                        list.loadMore();
                    }
                } else if (action < 65) {
                    walk.proceed();
                } else {
                    IntStream.range(0, random.nextInt(16)).forEach(any -> view.step());
                }
            }
            pages.forEach(Page::proceed);
            list.pages.forEach(Page::proceed);
            view.settle();
            if (round % 4 == 1 || round == 6) {
                recover();
            }
            pages.forEach(Page::check);
            list.check();
        }
        walk.finish();
        walk.finish();
        list.pages.forEach(Page::close);
        pages.forEach(Page::close);
        view.settle();
        view.clear();
        view.store.close();
        assertThat(List.of(
                        view.memory.rowBytes,
                        view.memory.viewBytes,
                        view.memory.windowBytes,
                        view.memory.changeBytes,
                        view.memory.cachedBytes))
                .containsOnly(0L);
    }

    /** One tick learns that the store has caught up, and the next loads the tables with old rows again. */
    private void recover() {
        view.losesRequests = false;
        for (int i = 0; i < 3; i++) {
            view.tick();
            view.settle();
        }
        view.losesRequests = true;
    }

    private void disturb(Page page) {
        switch (view.random.nextInt(12)) {
            case 0 -> page.close();
            case 1 -> page.isSlow = true;
            case 2 -> view.tick();
            case 3 -> view.refreshColumns();
            case 4 -> view.compactedBelow = view.random.nextInt(4) == 0 ? history.size() : view.compactedBelow;
            case 5, 6, 7 -> maintain(view.random.nextInt(10) == 0 ? 70 : 1);
            default -> page.proceed();
        }
    }

    private Query query(boolean hasTenants) {
        KeyScope scope = !hasTenants
                ? prefixes(pick(List.of("", "", "1")))
                : pick(List.of(
                        prefixes("1/"),
                        prefixes("1/"),
                        prefixes("1/", "2/"),
                        prefixes(""),
                        prefixes("1"),
                        prefixes("2/1"),
                        KeyScope.of(List.of("1/1", "2/10"), List.of("10/"))));
        return new Query(
                scope,
                pick(FILTERS.keySet()),
                pick(ORDERS.keySet()),
                pick(List.of(-1, -1, 0, 1, 2, 5)),
                view.random.nextBoolean(),
                pick(List.of("", "", "", "À", "B a")),
                pick(List.of("", "", "n", "s")),
                view.random.nextInt(3) == 0);
    }

    @ParameterizedTest
    @EnumSource
    void pagesContinueBeyondTheLargestLimit(ModelView.Source source) {
        view = new ModelView(source, 1, true, 1 << 26);
        IntStream.range(0, 10_050).forEach(id -> write("1/" + id, id % 7, "a"));
        view.settle();
        PagedList list = new PagedList(new Query(prefixes("1/"), "{}", "-n", 10_000, true), 1024);
        view.settle();

        list.loadMore();
        write("1/new", 6, "a");
        view.settle();

        list.check();
        assertThat(list.pages).extracting(it -> it.rows.size()).containsExactly(10_001, 50);
    }

    @Test
    void oneTurnOfAStoreReturnsTheFirstRowsWithAllTotals() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        IntStream.range(0, 100).forEach(id -> write("1/" + id, id, id % 3 == 0 ? "a" : "ab"));
        view.settle();

        open(new Query(prefixes("1/"), "{}", "-n", 5, true, "À", "s", true)).check();

        assertThat(view.turns).isOne();
    }

    @Test
    void aRangeOfATypedColumnNeedsNoSampleOfTheRows() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        useParties();
        view.configs.put(ViewDefinition.TYPES, "n:integer,p:integer[]");
        IntStream.range(0, 100).forEach(id -> writeShared(id, List.of("1"), id < 90 ? null : id, "a"));
        view.settle();

        open(new Query(prefixes("1/"), "{'n':{'ge':0}}", "-n", 5, true)).check();

        assertThat(view.turns).isOne();
    }

    @ParameterizedTest
    @CsvSource({"STORE, true", "STORE, false", "HEAP, true", "HEAP, false"})
    void tooManyGroupsEndOnlyTheTableOfTheirTenant(ModelView.Source source, boolean isOpenBefore) {
        view = new ModelView(source, 1, true, 1 << 24);
        IntStream.range(0, Totals.MAX_GROUPS).forEach(id -> write("1/" + id, id, "a"));
        write("2/a", -5, "a");
        view.settle();
        Page other = open(new Query(prefixes("2/"), "{}", "", 0, true, "", "n", true));
        Page page = new Page(new Query(prefixes("1/"), "{}", "", 0, true, "", "n", true));
        page.mayFail = true;
        if (isOpenBefore) {
            page.proceed();
            write("1/0", -1, "a");
            view.settle();
            page.check();
        }

        write("1/more", -2, "a");
        view.settle();
        page.proceed();
        view.settle();

        assertThat(page.state).startsWith("too-large").contains("countBy");
        other.check();
    }

    @Test
    void columnsOpenAWindowInOneTurnAlsoAmongManyTies() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        view.keepColumnsIn(dir);
        IntStream.range(0, 5_000).forEach(id -> write("1/" + id, id / 2_500, id % 1_000 == 0 ? "a" : "ab"));
        view.storeUpTo(history.size());
        view.refreshColumns();
        for (int id = 0; id < 3; id++) { // The columns lack these changes.
            write("1/" + id, 2, "ab");
            write("1/" + (999 - id), 2, "ab");
            view.storeUpTo(history.size());
        }
        view.settle();
        view.limits = new RowScan.Limits(100, 1 << 20);

        for (String filter : List.of("{}", "{'s':'a'}")) {
            for (String order : List.of("n", "-n", "")) {
                view.turns = 0;
                open(new Query(prefixes("1/"), filter, order, 50, false)).check();
                assertThat(view.turns).as("%s by %s", filter, order).isOne();
            }
        }
        view.store.close();
    }

    @Test
    void columnsFindANumberThatEqualsTheOperandOnlyAsADouble() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        view.keepColumnsIn(dir);
        view.append("1/a", "{\"n\":1.00000000000000000001}");
        view.append("1/b", "{\"n\":\"1.000000000000000\"}");
        view.storeUpTo(2);
        view.refreshColumns();
        view.settle();

        assertThat(open(new Query(prefixes("1/"), "{'n':1}", "", 0, true))
                        .received
                        .getLong("total"))
                .isEqualTo(2);
        view.store.close();
    }

    /** A pass over the large tenant takes 20 turns, so all of its tables together need more than 1,000. */
    @ParameterizedTest
    @CsvSource({"STORE, n, 5, false", "STORE, '', 0, true", "STORE, n, 5, true", "HEAP, n, 5, true", "HEAP, '', 0, true"
    })
    void aSmallTenantDoesNotWaitForALargeOneWhoseFirstTableFinishesFirst(
            ModelView.Source source, String order, int limit, boolean hasTotal) {
        view = new ModelView(source, 1, true, 1 << 24);
        view.limit(new RowScan.Limits(20, 1 << 20));
        view.isOrderly = true;
        IntStream.range(0, 400).forEach(id -> write("1/" + id, id, "a"));
        IntStream.range(0, 10).forEach(id -> write("2/" + id, id, "a"));
        view.settle();
        List<Page> large = IntStream.range(0, 60)
                .mapToObj(i -> new Page(new Query(prefixes("1/"), "{'s':{'ne':'x" + i + "'}}", order, limit, hasTotal)))
                .toList();
        view.turns = 0;
        large.forEach(Page::proceed);
        Page small = new Page(new Query(prefixes("2/"), "{}", order, limit, hasTotal));
        small.proceed();

        view.settle();

        small.check();
        assertThat(small.liveAtTurn).isBetween(1, 20);
        assertThat(large.getFirst().liveAtTurn).isBetween(20, 200);
        assertThat(large.getLast().liveAtTurn).isGreaterThan(1_000);
    }

    /** The large tenant's tables need four times the tests that the node manages. */
    @Test
    void aSmallTenantStaysCurrentAndALargeOneLoadsWhileTheViewChangesTooFast() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 24);
        view.limit(new RowScan.Limits(100, 1 << 20));
        IntStream.range(0, 1_000).forEach(id -> write("1/" + id, id, "a"));
        view.settle();
        view.stepRecords = 100;
        view.testsPerTick = 1_000;
        List<Page> large = Stream.of("n", "-n", "s,-n", "")
                .map(order -> open(new Query(prefixes("1/"), "{}", order, 5, true)))
                .toList();
        Page small = open(new Query(prefixes("2/"), "{}", "n", 5, true));
        Runnable second = () -> {
            IntStream.range(0, 1_000).forEach(id -> write("1/" + id, history.size(), "a"));
            write("2/a", history.size(), "a");
            view.settle();
            view.tick();
            view.settle();
        };

        IntStream.range(0, 5).forEach(any -> second.run());
        small.check();
        open(new Query(prefixes("3/"), "{}", "n", 5, true)).check();
        assertThat(large).extracting(it -> it.state).containsOnly("partial");
        assertThat(view.table.lookups.longestPauseMs()).isPositive();

        long pausedAt = large.getFirst().shown().getFirst().offset;
        for (int i = 0; i < 25; i++) {
            second.run();
            assertThat(history.size() - small.shown().getFirst().offset).isLessThan(5_000);
        }
        assertThat(large.getFirst().shown().getFirst().offset).isGreaterThan(pausedAt + 10_000);

        recover();
        small.check();
        large.forEach(Page::check);
        assertThat(view.table.lookups.longestPauseMs()).isZero();
    }

    @Test
    void aPauseThatLastsBecomesAProblem() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        view.testsPerTick = 0;
        write("1/a", 1, "a");
        view.stepRecords = 1;
        Page page = open(new Query(prefixes("1/"), "{}", "", 0, true));
        view.selections().all().forEach(it -> it.source.pause());

        IntStream.range(0, 30).forEach(any -> view.tick());
        assertThat(LagWatch.problems(view.table.lookups.longestPauseMs())).isEmpty();
        view.tick();
        assertThat(LagWatch.problems(view.table.lookups.longestPauseMs())).hasSize(1);

        page.close();
        assertThat(LagWatch.problems(view.table.lookups.longestPauseMs())).isEmpty();
    }

    @Test
    void aResultThatWaitsForTheTableSurvivesAStepWithManyChanges() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 24);
        view.stepRecords = 10_000;
        view.testsPerTick = 0;
        write("1/a", 1, "a");
        Page page = open(new Query(prefixes("1/"), "{}", "", 0, true));
        IntStream.range(0, 4_000).forEach(id -> write("1/" + id, id, "a"));

        view.testsPerTick = Long.MAX_VALUE;
        view.settle();

        page.check();
        assertThat(view.turns).isOne();
    }

    @Test
    void aTableWhoseLookUpsAreAlwaysOvertakenLoadsAsPartialAndLaterExactly() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 24);
        view.stepRecords = 10_000;
        view.limits = new RowScan.Limits(10_000, 1 << 20);
        Runnable burst = () -> IntStream.range(0, 4_000).forEach(id -> write("1/" + id, id, "a"));
        burst.run();
        view.settle();
        view.duringSearch = () -> {
            assertThat(view.turns).isLessThan(5);
            burst.run();
        };

        Page page = open(new Query(prefixes("1/"), "{}", "", 0, true));
        assertThat(page.state).isEqualTo("partial");
        assertThat(page.received.getLong("total")).isEqualTo(4_000);

        view.duringSearch = null;
        recover();
        page.check();
    }

    @ParameterizedTest
    @EnumSource
    void aChangeReachesOnlyTheTablesThatItsRowLeavesOrEnters(ModelView.Source source) {
        view = new ModelView(source, 1, true, 1 << 24);
        write("1/a", 7, "a");
        for (int i = 0; i < 200; i++) {
            open(new Query(prefixes("1/"), "{'s':'a','n':" + i + "}", "n", 5, true));
            open(new Query(prefixes("t" + i + "/"), "{}", "n", 5, true));
        }
        view.turns = 0;

        write("1/a", 8, "a");
        view.settle();

        // The index may also offer the one filter that it has filed under the common status.
        assertThat(view.selections().all())
                .filteredOn(it -> it.lastOffered == 2)
                .hasSizeBetween(2, 3);
        assertThat(view.turns).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "-1, true", "-1, false"})
    void aChangeThatCannotBeDecodedMakesATablePartialUntilItCan(int limit, boolean hasTotal) {
        AtomicBoolean isRegistryDown = new AtomicBoolean();
        SchemaLookup registry = (SchemaLookup) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SchemaLookup.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("isUsed")) {
                        return true;
                    } else if (isRegistryDown.get()) {
                        throw new IllegalStateException("the registry is down");
                    }
                    return Optional.empty();
                });
        TopicImage topic = new TopicImage("t", Uuid.ONE_UUID, List.of(), Map.of());
        schemas = TopicSchemas.shared(new RegistryLag(registry), topic, true);
        view = new ModelView(ModelView.Source.HEAP, 1, true, 1 << 20);
        write("1/a", 1, "a");
        write("1/b", 2, "a");
        Page page = open(new Query(prefixes("1/"), "{'s':'a'}", "n", limit, hasTotal));
        page.check();

        isRegistryDown.set(true);
        history.add(new Row("1/a", 1, null, history.size()));
        view.append("1/a", "\0\0\0\0\0 has the id of no schema, so it matches no filter");
        for (int i = 0; i < 5; i++) {
            IntStream.range(0, 100).forEach(any -> view.step());
            view.tick();
        }
        assertThat(page.state).isEqualTo("partial");

        isRegistryDown.set(false);
        view.settle();
        page.check();
    }

    @Test
    void anIdleStoreForgetsADeletedRow() {
        view = new ModelView(ModelView.Source.STORE, 1, true, 1 << 20);
        maintain(1);
        write("1/a", 1, "a");
        write("1/a", 2, "ab");
        write("1/a", null, null);
        view.storeUpTo(3);
        assertThat(storedKeys()).anyMatch(key -> key.startsWith("j"));

        maintain(61);

        assertThat(storedKeys()).containsExactly("mj");
    }

    private List<String> storedKeys() {
        List<String> keys = new ArrayList<>();
        for (StoreReader.Cursor all = view.store.snapshot().scan(new byte[0], new byte[] {-1}, false); all.next(); ) {
            keys.add(new String(all.key(), UTF_8));
        }
        return keys;
    }

    private void maintain(int steps) {
        IntStream.range(0, steps).forEach(any -> view.maintain());
    }

    private Page open(Query query) {
        Page page = new Page(query);
        page.proceed();
        view.settle();
        return page;
    }

    private static KeyScope prefixes(String... texts) {
        return KeyScope.of(List.of(), List.of(texts));
    }

    private <T> T pick(Collection<T> choices) {
        return List.copyOf(choices).get(view.random.nextInt(choices.size()));
    }

    /** @param s null deletes the row */
    private void write(String key, Integer n, String s) {
        history.add(new Row(key, n, s, history.size()));
        view.append(key, s == null ? null : "{\"n\":" + n + ",\"s\":\"" + s + "\"}");
    }

    private PageReader open(Query query, JsonObject frame, PageReader.Listener listener) {
        JsonFields fields = new JsonFields(frame);
        Filter filter = TableQueries.filter(fields).within(query.scope);
        PageReader reader =
                view.open(new View(Encoding.JSON_FRAME, filter).decodedBy(schemas), TableQueries.of(fields), listener);
        assertThat(reader.cursors().areValid()).isTrue();
        return reader;
    }

    private List<Row> matching(Query query) {
        Map<String, Row> latest = new TreeMap<>();
        history.forEach(row -> latest.put(row.key, row));
        return latest.values().stream()
                .filter(row -> row.s != null && query.scope.contains(row.key.getBytes(UTF_8)))
                .filter(row -> row.earlierKeys.stream().noneMatch(it -> query.scope.contains(it.getBytes(UTF_8))))
                .filter(FILTERS.get(query.filter))
                .filter(SEARCHES.get(query.search))
                .sorted(ORDERS.get(query.order))
                .toList();
    }

    /** @param received the newest value of each field that frames have had */
    private void checkTotals(Query query, JsonObject received) {
        List<Row> matching = matching(query);
        JsonArray counts = new JsonArray();
        Function<Row, Object> group = row -> query.countBy.equals("n") ? row.n : row.s;
        matching.stream()
                .sorted(query.countBy.equals("n") ? ORDERS.get("n") : Comparator.comparing(Row::s))
                .map(group)
                .distinct()
                .forEach(value -> counts.add(JsonObject.of("value", value, "count", (int) matching.stream()
                        .filter(it -> Objects.equals(group.apply(it), value))
                        .count())));
        String sum = matching.stream()
                .map(Row::n)
                .filter(Objects::nonNull)
                .reduce(Integer::sum)
                .map(String::valueOf)
                .orElse(null);
        assertThat(received.getLong("total", -1L)).as("%s", query).isEqualTo(query.hasTotal ? matching.size() : -1);
        assertThat(received.getJsonArray("counts")).as("%s", query).isEqualTo(query.countBy.isEmpty() ? null : counts);
        assertThat(received.getJsonObject("sums"))
                .as("%s", query)
                .isEqualTo(query.hasSum ? JsonObject.of("n", sum) : null);
    }

    /** The pages of a client that loads more rows, as the protocol describes it. */
    private final class PagedList {
        private final Query query;
        private final int credit;
        private final List<Page> pages = new ArrayList<>();

        PagedList(Query query) {
            this(query, pick(List.of(1, 4, 1024)));
        }

        PagedList(Query query, int credit) {
            this.query = query;
            this.credit = credit;
            add(query, JsonObject.of("next", true));
        }

        private void add(Query asked, JsonObject paging) {
            pages.add(new Page(asked, paging, credit));
            pages.getLast().proceed();
        }

        void loadMore() {
            String next = pages.getLast().received.getString("next");
            if (next != null) {
                Page last = pages.removeLast();
                last.close();
                add(query.withLimit(-1), last.paging.copy().put("next", false).put("until", next));
                add(query, JsonObject.of("next", true, "after", next));
            }
        }

        void check() {
            List<Row> matching = matching(query);
            List<Row> shown = pages.stream().flatMap(it -> it.shown().stream()).toList();
            int pinned = shown.size() - pages.getLast().rows.size();
            assertThat(shown)
                    .as("%s", query)
                    .isEqualTo(matching.stream().limit(pinned + query.limit).toList());
            assertThat(pages.getLast().received.getString("next") != null)
                    .as("%s has more", query)
                    .isEqualTo(shown.size() < matching.size());
            assertThat(pages).allMatch(it -> it.state.equals("live"));
            pages.forEach(it -> checkTotals(query, it.received));
        }
    }

    /** Pages through all rows by single queries, again and again. */
    private final class Walk implements PageReader.Listener {
        private final Query query;
        private final List<Row> listed = new ArrayList<>();
        private PageReader reader;
        private String next;
        private int historyAtStart;
        private int walks;
        private boolean isExact;
        private boolean isQuiet;

        Walk(Query query) {
            this.query = query;
        }

        void proceed() {
            if (reader == null) {
                JsonObject frame = query.frame().put("next", true);
                if (next == null) {
                    listed.clear();
                    historyAtStart = view.applied();
                    isExact = true;
                } else {
                    frame.put("after", next);
                }
                reader = open(query, frame, this);
                reader.list(query.limit, pick(List.of(1, 1 << 20)));
            }
        }

        /** Ends the current walk while no row changes. */
        void finish() {
            for (int before = walks; walks == before; view.settle()) {
                assertThat(reader).as("a query that is still open").isNull();
                isQuiet = true;
                proceed();
            }
        }

        @Override
        public void onPage(TablePage page) {
            reader.leave();
            reader = null;
            JsonObject response = page.body().toJsonObject();
            List<Row> rows = response.getJsonArray("rows").stream()
                    .map(it -> history.get(((JsonObject) it).getInteger("offset")))
                    .toList();
            assertThat(rows)
                    .hasSizeLessThanOrEqualTo(query.limit)
                    .extracting(Row::key)
                    .doesNotHaveDuplicates();
            assertThat(rows).allMatch(it -> query.scope.contains(it.key.getBytes(UTF_8)));
            listed.addAll(rows);
            isExact &= !response.getBoolean("partial");
            next = response.getString("next");
            if (isQuiet) {
                assertThat(response.getBoolean("partial")).isFalse();
                checkTotals(query, response);
            }
            if (next == null && isExact) {
                List<Row> unchanged = matching(query).stream()
                        .filter(it -> it.offset < historyAtStart)
                        .toList();
                assertThat(listed).as("%s", query).isSortedAccordingTo(ORDERS.get(query.order));
                assertThat(listed)
                        .as("%s", query)
                        .filteredOn(unchanged::contains)
                        .isEqualTo(unchanged);
            }
            walks += next == null ? 1 : 0;
        }

        @Override
        public void onError(ErrorCode code, String text) {
            throw new AssertionError(text);
        }
    }

    private final class Page implements PageReader.Listener {
        private record Shown(long offset, String rank) {}

        private final Query query;
        private final JsonObject paging;
        private final Credit.Grant credit;
        private final JsonObject received = new JsonObject();
        private final Map<String, Shown> rows = new HashMap<>();
        private PageReader reader;
        private PageReader.Bookmark bookmark;
        private String token = "";
        private String state = "";
        private int liveAtTurn;
        private boolean isWaiting;
        private boolean isSlow;
        private boolean mayFail;

        Page(Query query) {
            this(query, new JsonObject(), pick(List.of(1, 4, 1024)));
        }

        Page(Query query, JsonObject paging, int credit) {
            this.query = query;
            this.paging = paging;
            this.credit = new Credit.Grant(credit, 1 << 16);
        }

        void proceed() {
            isSlow = false;
            if (reader == null) {
                reader = open(query, query.frame().mergeIn(paging), this);
                bookmark = new PageReader.Bookmark(token);
                state = "";
                isWaiting = false;
            }
            if (!isWaiting) {
                isWaiting = true;
                reader.request(bookmark, credit);
            }
        }

        void close() {
            if (reader != null) {
                reader.leave();
                reader = null;
            }
        }

        @Override
        public void onPage(TablePage page) {
            isWaiting = false;
            if (!isSlow || view.random.nextBoolean()) { // A full socket drops a page.
                assertThat(page.count()).isLessThanOrEqualTo(credit.records());
                bookmark = new PageReader.Bookmark(page);
                apply(new JsonObject("{" + page.body()));
            }
            if (!isSlow) {
                proceed();
            }
        }

        private void apply(JsonObject frame) {
            if (frame.containsKey("reset")) {
                rows.clear();
            } else if (state.isEmpty()) {
                resumptions++;
            }
            frame.getJsonArray("removed").forEach(key -> rows.remove(own((String) key)));
            for (int i = 0; i < frame.getJsonArray("rows").size(); i++) {
                JsonObject row = frame.getJsonArray("rows").getJsonObject(i);
                String key = own(row.getString("key"));
                rows.put(
                        key,
                        new Shown(
                                row.getLong("offset"),
                                frame.containsKey("ranks")
                                        ? frame.getJsonArray("ranks").getString(i)
                                        : key));
            }
            state = frame.getString("state");
            liveAtTurn = liveAtTurn == 0 && state.equals("live") ? view.turns : liveAtTurn;
            token = frame.getString("token");
            received.mergeIn(frame);
        }

        private String own(String key) {
            assertThat(query.scope.contains(key.getBytes(UTF_8))).as(key).isTrue();
            return key;
        }

        List<Row> shown() {
            return rows.values().stream()
                    .sorted(Comparator.comparing(Shown::rank))
                    .map(it -> history.get((int) it.offset))
                    .toList();
        }

        void check() {
            assertThat(state).as("%s", query).isEqualTo("live");
            assertThat(shown())
                    .as("%s", query)
                    .isEqualTo(matching(query).stream()
                            .limit(query.limit < 0 ? Long.MAX_VALUE : query.limit)
                            .toList());
            checkTotals(query, received);
        }

        @Override
        public void onError(ErrorCode code, String text) {
            assertThat(mayFail).as(text).isTrue();
            state = code.text() + ": " + text;
        }
    }
}
