// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of a trial, which follow from a seed. Each has about 250 bytes as JSON.
 *
 * <p>Each row has a random reference such as {@code ref-123456789}. A checksum is the sum of the references in a text, so
 * it depends neither on the order of the rows nor on the format in which a client returns them.
 */
record Input(long seed, int size, Path folder) {

    static final String MARK = "ref-";
    static final List<String> COLUMNS =
            List.of("ref", "id", "tenant", "status", "city", "customer", "amount", "created_at", "note");

    /** This tenant has a fifth of the rows. */
    static final String LARGE_TENANT = "large";

    /** One row in a thousand has this city. */
    static final String RARE_CITY = "Zurich";

    private static final List<String> STATES = List.of("new", "loaded", "moving", "late", "delivered", "lost", "held");
    private static final List<String> CITIES = List.of("Berlin", "Paris", "Oslo", "Lisbon", "Vienna", "Riga", "Bern");
    private static final String NOTE = "Leave the parcel at the side door if nobody answers the bell";

    record Row(long ref, int id, String tenant, String status, String city, int customer, int amount) {

        /** Rows with a higher id are newer. */
        Instant createdAt() {
            return Instant.ofEpochSecond(1_700_000_000L + id);
        }

        String json() {
            return "{\"ref\":\"" + MARK + ref + "\",\"id\":" + id + ",\"tenant\":\"" + tenant + "\",\"status\":\""
                    + status
                    + "\",\"city\":\"" + city + "\",\"customer\":\"Customer " + customer + " and Partners\",\"amount\":"
                    + amount + ",\"created_at\":\"" + createdAt() + "\",\"note\":\"" + NOTE + "\"}";
        }

        String csv() {
            return MARK + ref + "," + id + "," + tenant + "," + status + "," + city + ",Customer " + customer
                    + " and Partners," + amount + "," + createdAt() + "," + NOTE;
        }
    }

    Row row(int id) {
        SplittableRandom random = new SplittableRandom(seed * 1_000_000_007L + id);
        return new Row(
                random.nextLong(100_000_000, 1_000_000_000),
                id,
                id % 5 == 0 ? LARGE_TENANT : "t" + random.nextInt(1_000),
                STATES.get(random.nextInt(STATES.size())),
                id % 1_000 == 0 ? RARE_CITY : CITIES.get(random.nextInt(CITIES.size())),
                random.nextInt(20_000),
                random.nextInt(100_000));
    }

    Stream<Row> rows() {
        return IntStream.range(0, size).mapToObj(this::row);
    }

    /** Returns rows that are spread over the whole input. */
    List<Row> sample(int count) {
        return new SplittableRandom(seed)
                .ints(count, 0, size)
                .mapToObj(this::row)
                .toList();
    }

    /** Returns a file whose lines have a row's id, a tab, and the row as JSON. */
    Path keyed() throws IOException {
        return file("tsv", Stream.of(), row -> row.id() + "\t" + row.json());
    }

    Path jsonLines() throws IOException {
        return file("jsonl", Stream.of(), Row::json);
    }

    Path csv() throws IOException {
        return file("csv", Stream.of(String.join(",", COLUMNS)), Row::csv);
    }

    private Path file(String ending, Stream<String> header, Function<Row, String> line) throws IOException {
        Path file = folder.resolve("rows-" + size + "." + ending);
        if (!Files.exists(file)) {
            Files.write(file, (Iterable<String>) Stream.concat(header, rows().map(line))::iterator);
        }
        return file;
    }

    static <T> List<List<T>> batches(List<T> items, int batchSize) {
        return IntStream.iterate(0, from -> from < items.size(), from -> from + batchSize)
                .mapToObj(from -> items.subList(from, Math.min(items.size(), from + batchSize)))
                .toList();
    }

    long checksum() {
        return checksum(row -> true);
    }

    long checksum(Predicate<Row> filter) {
        return rows().filter(filter).mapToLong(Row::ref).sum();
    }

    static long checksum(List<Row> rows) {
        return rows.stream().mapToLong(Row::ref).sum();
    }

    static long checksum(byte[] bytes) {
        return checksum(new String(bytes, ISO_8859_1));
    }

    static long checksum(String text) {
        long sum = 0;
        for (int at = text.indexOf(MARK); at >= 0; at = text.indexOf(MARK, at)) {
            long number = 0;
            for (at += MARK.length(); at < text.length() && Character.isDigit(text.charAt(at)); at++) {
                number = 10 * number + text.charAt(at) - '0';
            }
            sum += number;
        }
        return sum;
    }
}
