// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.MapStore;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.gateway.batch.Excerpt;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.log.SharedReads;
import io.tailrace.gateway.rows.FilledColumns;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewPreview;
import io.tailrace.protocol.view.ViewStatus;
import io.tailrace.schemas.registry.SchemaLookup;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** A {@link Deriver} with its real decoder and store layout, between logs on the heap. */
final class ModelView {

    final List<NavigableMap<Long, SimpleRecord>> source = new ArrayList<>();
    final Map<Integer, Long> starts = new HashMap<>();
    final Set<Integer> unavailable = new HashSet<>();
    final Map<String, String> configs =
            new HashMap<>(Map.of(ViewDefinition.SOURCE, "source", ViewDefinition.BY, "t", ViewDefinition.COLUMNS, "v"));
    final List<Record> log = new ArrayList<>();
    final Set<Long> storeOffsets = new HashSet<>();
    long budgetBytes = 1 << 20;
    Uuid viewId = new Uuid(1, 1);
    Uuid sourceId = new Uuid(2, 2);
    OptionalLong tombstonesMs = OptionalLong.empty();
    boolean isImported;
    int batchBytes = 100_000;
    int readRecords = 100;
    long largestStoreBatch;
    long nowMs = 1_700_000_000_000L;

    private MapStore store = new MapStore();
    private Deriver machine;
    private long end;
    private long fillReads;

    ModelView(int partitions) {
        IntStream.range(0, partitions).forEach(it -> source.add(new TreeMap<>()));
    }

    ModelView write(int partition, String key, String value, Header... headers) {
        return writeAt(++nowMs, partition, key, value, headers);
    }

    ModelView writeAt(long timestampMs, int partition, String key, String value, Header... headers) {
        source.get(partition).put(end(partition), new SimpleRecord(timestampMs, bytes(key), bytes(value), headers));
        return this;
    }

    /** Writes the later records again, in their order and with new timestamps. */
    ModelView repeatAfter(long timestampMs) {
        long shiftMs = nowMs - timestampMs;
        for (int partition = 0; partition < source.size(); partition++) {
            for (SimpleRecord it : List.copyOf(source.get(partition).values())) {
                if (it.timestamp() > timestampMs) {
                    source.get(partition)
                            .put(
                                    end(partition),
                                    new SimpleRecord(it.timestamp() + shiftMs, it.key(), it.value(), it.headers()));
                }
            }
        }
        nowMs += shiftMs;
        return this;
    }

    /** Removes the records of a partition that a later one before this offset replaces. Tombstones do not expire. */
    ModelView compact(int partition, long untilOffset) {
        tombstonesMs = OptionalLong.of(Long.MAX_VALUE);
        Set<ByteBuffer> keys = new HashSet<>();
        source.get(partition)
                .headMap(untilOffset, false)
                .descendingMap()
                .values()
                .removeIf(it -> it.key() != null && !keys.add(it.key().duplicate()));
        return this;
    }

    /** Tests write JSON with single quotes. */
    static byte[] bytes(String json) {
        return json == null ? null : json.replace('\'', '"').getBytes(UTF_8);
    }

    long end(int partition) {
        return source.get(partition).isEmpty() ? 0 : source.get(partition).lastKey() + 1;
    }

    private ViewDefinition definition() {
        return ViewDefinition.of(configs).orElseThrow();
    }

    ViewPreview preview(boolean isCompacted) {
        SourceSample sample = new SourceSample(definition(), isCompacted);
        SourceDecoder decoder = decoder();
        decoder.observe(sample);
        for (int index = 0; index < source.size(); index++) {
            sample.beginRun(0);
            for (var it : source.get(index).entrySet()) {
                var batch = MemoryRecords.withRecords(it.getKey(), Compression.NONE, 0, it.getValue());
                sample.add(decoder.decode(index, 0, batch.records().iterator().next()));
            }
        }
        return sample.preview(false);
    }

    SourceDecoder decoder() {
        SchemaLookup unused = (SchemaLookup) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SchemaLookup.class}, (proxy, isUsed, arguments) -> false);
        return decoder(new RegistryLag(unused), false);
    }

    SourceDecoder decoder(RegistryLag registry, boolean isImported) {
        TopicImage topic = new TopicImage("source", sourceId, List.of(), Map.of());
        return new SourceDecoder(definition(), TopicSchemas.shared(registry, topic, false), isImported);
    }

    /** Starts another leader, which builds its store from the compacted log. */
    ModelView failOver() {
        Map<ByteBuffer, Long> newest = new HashMap<>();
        log.forEach(record -> newest.put(record.key(), record.offset()));
        store = new MapStore();
        apply(log.stream()
                .filter(it -> it.hasValue() && newest.get(it.key()) == it.offset())
                .toList());
        machine = null;
        return this;
    }

    /** Answers one round of reads, and makes one batch. */
    void step(boolean isBatchLost) {
        nowMs += 200;
        if (machine == null) {
            machine = new Deriver("view", viewId, definition(), store.snapshot(), batchBytes);
        }
        machine.configure(definition(), new Deriver.Source(sourceId, source.size(), tombstonesMs, isImported));
        machine.reads(budgetBytes, nowMs).forEach(read -> {
            SourceRead.Result result = answer(read);
            fillReads += read.isOfFill() && result instanceof SourceRead.Changes ? 1 : 0;
            machine.onRead(read, result, nowMs, nowMs);
        });
        machine.settle(nowMs, nowMs);
        List<ViewRecord> batch = machine.derive(store.snapshot(), nowMs);
        if (isBatchLost) {
            machine = null;
        } else if (!batch.isEmpty()) {
            MemoryRecords written = ViewRecord.batch(batch, nowMs, Long.MAX_VALUE / 2);
            end += batch.size();
            written.batches().iterator().next().setLastOffset(end - 1);
            List<Record> records = new ArrayList<>();
            written.records().forEach(records::add);
            log.addAll(records);
            apply(records);
        }
    }

    private void apply(List<Record> records) {
        TopicImage topic = new TopicImage("view", viewId, List.of(), configs);
        for (int applied = 0; applied < records.size(); ) {
            StoreBatch batch = new StoreBatch(store.snapshot());
            applied += new ViewStore().apply(topic, records.subList(applied, records.size()), batch);
            largestStoreBatch = Math.max(largestStoreBatch, batch.sizeBytes());
            store.write(batch);
            storeOffsets.add(records.get(applied - 1).offset() + 1);
        }
    }

    private SourceRead.Result answer(SourceRead read) {
        long start = starts.getOrDefault(read.partition(), 0L);
        long logEnd = end(read.partition());
        if (unavailable.contains(read.partition())) {
            return new SourceRead.Failed("NOT_LEADER_OR_FOLLOWER");
        }
        if (read.offset() < start || read.offset() > logEnd) {
            return new SourceRead.OutOfRange(start, logEnd);
        }
        ByteArrayOutputStream batches = new ByteArrayOutputStream();
        source.get(read.partition()).tailMap(read.offset()).entrySet().stream()
                .limit(readRecords)
                .map(it -> MemoryRecords.withRecords(it.getKey(), Compression.NONE, 0, it.getValue()))
                .forEach(batch -> batches.writeBytes(Utils.toArray(batch.buffer())));
        ByteBuffer bytes = ByteBuffer.wrap(batches.toByteArray());
        LogRead.Records stored = new LogRead.Records(
                List.of(new LogSlice.OfMemory(bytes, () -> {})), bytes.remaining(), read.offset(), logEnd);
        Read.Result result = bytes.hasRemaining()
                ? new Read.Result(Errors.NONE, stored, logEnd, logEnd, start, List.of(), null)
                : Read.Result.nothing(logEnd, logEnd, start, true);
        Excerpt copy = new Excerpt(read.from(), List.of(), bytes);
        return read.decode(
                new SharedReads.Found(read.from().cursor().onResult(result), copy, nowMs, () -> {}), this::decoder);
    }

    /** Runs until nothing has been written, and no fill has read, for longer than any of the machine's waits. */
    ModelView run() {
        for (int idle = 0; idle < 20; idle++) {
            long before = end + fillReads;
            step(false);
            idle = end + fillReads == before ? idle : 0;
        }
        return this;
    }

    /** Returns the columns that the leader lets queries name. */
    List<String> filledColumns() {
        return FilledColumns.in(store.snapshot(), definition().columns());
    }

    ViewStatus status() {
        return machine.settle(nowMs, nowMs).status("view", 1, 0, nowMs);
    }

    ModelView skip() {
        configs.put(ViewDefinition.SKIP, status().skip());
        return run();
    }

    /** Returns what a consumer of the log has, with the reserved keys. */
    Map<String, String> live() {
        Map<String, String> live = new TreeMap<>();
        log.stream().map(ViewRecord::of).forEach(it -> live.compute(it.key(), (key, old) -> it.value()));
        return live;
    }

    /** Returns each row as its key, an equals sign and its JSON. */
    List<String> rows() {
        return live().entrySet().stream()
                .filter(it -> ViewRecord.isRow(it.getKey()))
                .map(it -> it.toString().replace('"', '\''))
                .toList();
    }
}
