// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Rows that are printed as aligned text or as JSON. */
public final class Table {

    private final List<String> titles;
    private final List<List<@Nullable Object>> rows = new ArrayList<>();

    public Table(String... titles) {
        this.titles = List.of(titles);
    }

    /** Adds a row. A null cell is a dash in text, and null in JSON. */
    public void row(@Nullable Object... cells) {
        List<@Nullable Object> row = new ArrayList<>(cells.length);
        for (Object cell : cells) {
            row.add(cell);
        }
        rows.add(row);
    }

    public boolean isEmpty() {
        return rows.isEmpty();
    }

    /** Returns a JSON array with one object per line. */
    public String json() {
        return rows.stream()
                .map(row -> {
                    Map<String, @Nullable Object> object = new LinkedHashMap<>();
                    for (int i = 0; i < titles.size(); i++) {
                        object.put(name(titles.get(i)), row.get(i));
                    }
                    return Json.text(object);
                })
                .collect(Collectors.joining(",\n", "[", "]\n"));
    }

    /** Converts a title to a field name: {@code NOT IN SYNC} becomes {@code notInSync}. */
    private static String name(String title) {
        String[] words = title.toLowerCase(Locale.ROOT).split(" ");
        StringBuilder name = new StringBuilder(words[0]);
        for (int i = 1; i < words.length; i++) {
            name.append(Character.toUpperCase(words[i].charAt(0))).append(words[i].substring(1));
        }
        return name.toString();
    }

    public String text() {
        List<List<String>> all = new ArrayList<>();
        all.add(titles);
        rows.forEach(row -> all.add(row.stream().map(Table::cell).toList()));
        int[] widths = new int[titles.size()];
        for (List<String> row : all) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        StringBuilder text = new StringBuilder();
        for (List<String> row : all) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length() + 2));
            }
            text.append(line.toString().stripTrailing()).append('\n');
        }
        return text.toString();
    }

    private static String cell(@Nullable Object value) {
        if (value instanceof Collection<?> items) {
            return items.isEmpty() ? "-" : items.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        return value == null ? "-" : value.toString();
    }
}
