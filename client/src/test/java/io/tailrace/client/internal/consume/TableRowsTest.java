// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.TableChange;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** Compares a table, and a slow subscriber's copy of it, with the rows that follow from the whole log. */
class TableRowsTest {
    @Test
    void theRowsAndTheChangesMatchTheLog() {
        TestOptions.seeds(60).forEach(seed -> new Trial(seed).run());
    }

    private static final class Trial {
        private record Entry(int partition, int offset, long timestamp, String key, String value) {}

        private final long seed;
        private final Random random;
        private final List<List<Entry>> logs = new ArrayList<>();
        private final Map<Integer, Long> starts = new HashMap<>();
        private final Map<Integer, Integer> positions = new HashMap<>();
        private final TableChanges<String, String> changes = new TableChanges<>();
        private final Map<String, String> copy = new HashMap<>();
        private TableRows<String, String> rows = new TableRows<>();

        Trial(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
        }

        void run() {
            recreate(0);
            for (int step = 1; step <= 400; step++) {
                int partition = random.nextInt(logs.size());
                switch (random.nextInt(40)) {
                    case 0 -> logs.add(new ArrayList<>());
                    case 1 -> recreate(step);
                    case 2 -> reload(true);
                    case 3, 4 -> {
                        starts.merge(
                                partition,
                                (long) random.nextInt(logs.get(partition).size() + 1),
                                Math::max);
                        rows.trim(starts);
                    }
                    case 5, 6, 7, 8, 9, 10 -> read(partition);
                    case 11, 12 -> take();
                    case 13, 14 -> compare();
                    default -> append(partition, step);
                }
            }
            compare();
        }

        private void append(int partition, int step) {
            int key = random.nextInt(6);
            List<Entry> log = logs.get(partition);
            log.add(new Entry(
                    partition,
                    log.size(),
                    random.nextInt(4),
                    key == 0 ? null : "k" + key,
                    random.nextInt(4) == 0 ? null : "v" + step));
        }

        private void recreate(int step) {
            logs.clear();
            starts.clear();
            logs.add(new ArrayList<>());
            logs.add(new ArrayList<>());
            append(0, step);
            reload(false);
        }

        private void reload(boolean isSameLog) {
            TableRows<String, String> earlier = rows;
            rows = new TableRows<>();
            positions.clear();
            rows.trim(starts);
            IntStream.range(0, logs.size()).forEach(this::read);
            rows.onChange((key, before) -> changes.changed(key, before, rows));
            rows.succeed(earlier, isSameLog);
        }

        private void read(int partition) {
            List<Entry> log = logs.get(partition);
            for (Entry it : log.subList(positions.getOrDefault(partition, 0), log.size())) {
                var record = it.value() == null
                        ? null
                        : new ConsumerRecord<>("t", partition, it.offset(), it.key(), it.value());
                rows.put(
                        TableRows.identity(it.key()),
                        new TableRows.Version<>(partition, it.offset(), it.timestamp(), 1, record, null));
            }
            positions.put(partition, log.size());
        }

        private void take() {
            for (TableChange<String, String> change : changes.take(rows)) {
                assertThat(change.value() == null ? copy.remove(change.key()) : copy.put(change.key(), change.value()))
                        .as("seed %d", seed)
                        .isEqualTo(change.previous());
            }
        }

        private void compare() {
            Map<String, Entry> winners = new HashMap<>();
            int versions = 0;
            for (int partition = 0; partition < logs.size(); partition++) {
                read(partition);
                Map<String, Entry> last = new HashMap<>();
                logs.get(partition).stream()
                        .filter(it -> it.offset() >= starts.getOrDefault(it.partition(), 0L))
                        .forEach(it -> last.put(it.key(), it));
                last.forEach((key, it) -> winners.merge(
                        key, it, (lower, higher) -> lower.timestamp() > higher.timestamp() ? lower : higher));
                versions += last.size();
            }
            Map<String, String> expected = new HashMap<>();
            winners.forEach((key, it) -> expected.compute(key, (same, none) -> it.value()));
            Map<String, String> actual = new HashMap<>();
            rows.forEach((key, row) -> actual.put(row.key(), row.value()));
            take();
            assertThat(actual).as("seed %d", seed).isEqualTo(expected).isEqualTo(copy);
            assertThat(rows.bytes()).isEqualTo(versions);
            assertThat(rows.deletedKeys()).isEqualTo(winners.size() - expected.size());
        }
    }
}
