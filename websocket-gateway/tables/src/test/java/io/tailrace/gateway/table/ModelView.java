// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.MapStore;
import io.tailrace.cluster.store.SortedStore;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.gateway.batch.SelectedRecords;
import io.tailrace.gateway.columns.ModelColumns;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.log.Later;
import io.tailrace.gateway.log.LogHistory;
import io.tailrace.gateway.lookup.KeyHashes;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.RowQuery;
import io.tailrace.gateway.lookup.RowScan;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.request.Partitions;
import io.tailrace.gateway.request.TableQuery;
import io.tailrace.gateway.rows.ReplacedRows;
import io.tailrace.gateway.rows.ViewRows;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A view's log, its leader's store and one gateway's {@link ViewTable}. A seed decides when each of them moves, and when requests and
 * responses arrive or get lost. The same log can instead feed a {@link Table} on the heap.
 */
final class ModelView implements Later, ViewLookups.Leader {

    enum Source {
        STORE,
        HEAP
    }

    final List<Record> log = new ArrayList<>();
    final TableMemory memory;
    final Random random;

    final Source source;
    SortedStore store = new MapStore();
    ViewTable table;
    RowScan.Limits limits;
    boolean losesRequests;
    /** If true, all messages take equally long, and tasks take no time. */
    boolean isOrderly;

    long compactedBelow;
    /** While this is true, the store applies no record. */
    boolean isDiskFull;
    /** The table reads no more records in a tick once it has offered this many changes to its selections. */
    long testsPerTick = Long.MAX_VALUE;
    /** If above 0, the table reads this many records in a step, and the store has always applied the whole log. */
    int stepRecords;
    /** Runs after the leader has made the result of a search, which arrives once the table has applied the whole log. */
    Runnable duringSearch;
    /** The look-ups in the store, or the scans on the heap. */
    int turns;

    final Map<String, String> configs =
            new HashMap<>(Map.of(ViewDefinition.SOURCE, "s", ViewDefinition.COLUMNS, "n,s"));
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Runnable> network = new ArrayList<>();
    /** The end of the log at each tick. */
    private final List<Integer> logEnds = new ArrayList<>();

    private long spentTests;
    private ModelColumns columns;
    private LaneServices lane;
    private Table heap;
    private PartitionRows heapPartition;
    private long sliceClockMs;
    private int stored;
    private int read;
    private boolean isFeeding;
    private long nowMs;

    ModelView(Source source, long seed, boolean hasTenants, long maxBytes) {
        this.random = new Random(seed);
        this.source = source;
        this.memory = TableMemory.forViews(maxBytes);
        if (hasTenants) {
            configs.put(ViewDefinition.BY, "tenant");
        }
        limit(RowScan.Limits.DEFAULT);
    }

    /** Call it before a page opens. */
    void limit(RowScan.Limits turn) {
        limits = turn;
        // The clock ends each slice after one turn.
        SnapshotQueue scans = new SnapshotQueue(
                slice -> execute(() -> {
                    turns++;
                    slice.run();
                }),
                () -> sliceClockMs += 1_000);
        lane = new LaneServices(this, memory, new PageCache(memory.maxPageBytes), scans, turn.rows(), () -> {});
        if (source == Source.STORE) {
            openTable();
            return;
        }
        clear();
        heap = new Table(
                new Table.Source(Uuid.ONE_UUID, Partitions.ALL, View.all(Encoding.JSON_FRAME), false),
                lane,
                1,
                () -> {});
        heap.ranges().acquire(Filter.ALL);
        heapPartition = heap.addPartition(0);
        read = 0;
    }

    Selections selections() {
        return heap == null ? table.selections : heap.selections();
    }

    PageReader open(View view, TableQuery query, PageReader.Listener listener) {
        PageReader.Params params = new PageReader.Params(Uuid.ONE_UUID, Partitions.ALL, view, query);
        ViewDefinition definition = ViewDefinition.of(configs).orElseThrow();
        PageReader reader = new PageReader(
                lane, definition.hasParties() ? ReaderTypes.bind(params, definition) : params, listener, () -> {});
        selections().add(reader);
        return reader;
    }

    /** Frees what remains after the last page has closed. */
    void clear() {
        if (heap != null) {
            heap.clear();
        } else if (table != null) {
            table.tick(0, 0);
        }
    }

    private void openTable() {
        table = new ViewTable(Uuid.ONE_UUID, lane, this, () -> false);
        read = log.size();
        table.lookups.onApplied(new Position(read, 0));
    }

    void append(String key, String json, Header... headers) {
        SimpleRecord record =
                new SimpleRecord(log.size(), key.getBytes(UTF_8), json == null ? null : json.getBytes(UTF_8), headers);
        log.add(MemoryRecords.withRecords(log.size(), Compression.NONE, record)
                .records()
                .iterator()
                .next());
    }

    private TopicImage topic() {
        return new TopicImage("v", Uuid.ONE_UUID, List.of(), Map.copyOf(configs));
    }

    /** Gives the store columns, however few its rows are. Call it before the first write. */
    void keepColumnsIn(Path directory) {
        columns = new ModelColumns(directory, topic());
        store = columns.openWithColumns();
    }

    /** Lets the columns catch up with the rows, if the store has any. */
    void refreshColumns() {
        if (columns != null) {
            columns.settle();
        }
    }

    boolean maintain() {
        StoreBatch batch = new StoreBatch(store.snapshot());
        boolean hasMore = ViewRows.maintain(stored, batch);
        store.write(batch);
        return hasMore;
    }

    /** Returns the first offset from this one on at which a store may stop. */
    private int endOfChange(long offset) {
        int end = (int) offset;
        while (end > 0 && end < log.size() && ViewKeys.isOneChange(log.get(end - 1), log.get(end))) {
            end++;
        }
        return end;
    }

    void storeUpTo(long offset) {
        if (offset > stored) {
            StoreBatch batch = new StoreBatch(store.snapshot());
            ViewRows.apply(topic(), log.subList(stored, (int) offset), batch);
            store.write(batch);
            stored = (int) offset;
        }
    }

    void tick() {
        nowMs += 1_000;
        if (heap == null) {
            logEnds.add(log.size());
            table.tick(1_000 * logEnds.stream().filter(end -> end > applied()).count(), log.size() - applied());
            spentTests = 0;
        } else {
            heap.tick(nowMs);
        }
    }

    /** Takes one step, and returns false if none is left. */
    boolean step() {
        boolean canFeed = !isFeeding && read < log.size() && spentTests < testsPerTick;
        int choice = random.nextInt(8);
        if (choice == 0 && canFeed) {
            feed();
        } else if ((isOrderly ? tasks.isEmpty() : choice < 4) && !network.isEmpty()) {
            network.remove(isOrderly ? 0 : random.nextInt(network.size())).run();
        } else if (!tasks.isEmpty()) {
            tasks.remove().run();
        } else {
            return canFeed || !network.isEmpty();
        }
        return true;
    }

    void settle() {
        for (int steps = 0; step(); steps++) {
            if (steps > 1_000_000) {
                throw new AssertionError("the table never comes to rest");
            }
        }
    }

    private void feed() {
        int end = stepRecords > 0 ? Math.min(log.size(), read + stepRecords) : random.nextInt(read, log.size()) + 1;
        if (heap != null) {
            log.subList(read, end).forEach(heapPartition::append);
            read = end;
            LogHistory history = new LogHistory(0, Map.of(0, (long) end));
            heapPartition.advance(new Position(end, 0), 0, new LogEnd.Exact(end), history, 0, false);
            heap.wakeChanged();
            return;
        }
        isFeeding = true;
        for (; read < end || (read < log.size() && table.continuesChange(log.get(read))); read++) {
            table.read(log.get(read));
        }
        table.lookups.onRead(read);
        applyNext();
    }

    private void applyNext() {
        long[] offsets = table.unapplied().first(limits.rows());
        if (offsets.length == 0) {
            isFeeding = false;
            table.lookups.onApplied(new Position(read, 0));
            return;
        }
        atLeader(read, () -> {
                    SelectedRecords out = new SelectedRecords();
                    int count = ReplacedRows.copy(store.snapshot(), offsets, out, limits.resultBytes());
                    return new LookupCall.Replaced(out.bytes(), count, true);
                })
                .onComplete(result -> {
                    spentTests -= recentTests();
                    if (result.succeeded() && !table.apply(result.result())) {
                        List<PageReader> readers = table.close();
                        openTable();
                        readers.forEach(table.selections::add);
                    }
                    spentTests += recentTests();
                    applyNext();
                });
    }

    private long recentTests() {
        return selections().all().stream().mapToLong(it -> it.recentTests).sum();
    }

    private <T> Future<T> atLeader(long minOffset, Supplier<T> work) {
        Promise<T> done = Promise.promise();
        network.add(() -> {
            if (!isDiskFull) {
                storeUpTo(stepRecords > 0 ? log.size() : endOfChange(random.nextLong(minOffset, log.size() + 1L)));
            } else if (stored < minOffset) {
                network.add(() -> done.fail(Errors.OFFSET_NOT_AVAILABLE.exception()));
                return;
            }
            T result = work.get();
            network.add(
                    losesRequests && random.nextInt(20) == 0
                            ? () -> done.fail(Errors.NOT_LEADER_OR_FOLLOWER.exception())
                            : () -> done.complete(result));
        });
        return done.future();
    }

    @Override
    public Future<LookupCall.FoundRows> find(long minOffset, RowQuery query) {
        turns++;
        // Only a full disk keeps the store behind the table for long.
        boolean isProbe = query.ranges().isEmpty() && !isDiskFull;
        Future<LookupCall.FoundRows> found =
                atLeader(isProbe ? read : minOffset, () -> new LookupCall.FoundRows(stored, 0, scan(query)));
        if (duringSearch == null) {
            return found;
        }
        Promise<LookupCall.FoundRows> late = Promise.promise();
        found.onComplete(result -> {
            duringSearch.run();
            whenApplied(() -> late.handle(result));
        });
        return late.future();
    }

    private void whenApplied(Runnable task) {
        network.add(applied() < log.size() ? () -> whenApplied(task) : task);
    }

    private RowQuery.Result scan(RowQuery query) {
        return new RowScan(store.snapshot(), ViewDefinition.of(configs).orElseThrow(), query, limits).run();
    }

    /** Returns the number of records that the table has applied. */
    int applied() {
        return heap == null ? (int) table.lookups.position().offset() : read;
    }

    /** It returns the keys of all tenants, as if their hashes were equal. */
    @Override
    public Future<LookupCall.Selected> select(Position from, long until, KeyHashes keys, int maxBytes) {
        return atLeader(0, () -> {
            SelectedRecords out = new SelectedRecords();
            long end = Math.min(until, from.offset() + limits.rows());
            log.subList((int) from.offset(), (int) end).stream()
                    .filter(it -> it.hasValue() || it.offset() >= compactedBelow)
                    .forEach(it -> out.add(it, false));
            return new LookupCall.Selected(
                    out.bytes(),
                    new Position(end, 0),
                    0,
                    new LogEnd.Exact(log.size()),
                    LogHistory.EMPTY.incompleteBelow(compactedBelow),
                    null);
        });
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public void after(long delayNs, Runnable task) {
        network.add(task);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }
}
