// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.gateway.value.TypeGuess;
import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds types for a view's columns in some rows of its source: those of the last row's schema, or else those that the values suggest. */
final class TypeSample {

    /** Kafka's protocol limits a config to 32 KiB, and this leaves room for declared types. */
    private static final int MAX_CHARS = 10_000;

    private final ViewDefinition view;
    private final MisfitCheck check;
    private final Map<String, Map<String, ColumnType>> declared = new HashMap<>();
    private final Map<String, TypeGuess> guesses = new HashMap<>();
    private final Set<String> misfits = new TreeSet<>();

    TypeSample(ViewDefinition view) {
        this.view = view;
        this.check = new MisfitCheck(view);
    }

    void add(SourceEvent event, Map<String, String> row) {
        for (String column : view.columns()) {
            Map<String, ColumnType> types = event.value().declaredTypes(event.path(column));
            if (!types.isEmpty()) {
                declared.put(column, types);
            }
            String json = row.getOrDefault(column, Columns.NULL);
            if (!Placeholders.is(json)) {
                guesses.computeIfAbsent(column, it -> new TypeGuess()).add(json);
            }
        }
        misfits.addAll(check.misfits(row));
    }

    /**
     * Returns types for all columns that have one, whatever the view declares.
     *
     * @param mayGuess false to return only the types of a schema
     */
    Map<String, ColumnType> types(boolean mayGuess) {
        Map<String, ColumnType> all = new LinkedHashMap<>();
        for (String column : view.columns()) {
            Map<String, ColumnType> own = new LinkedHashMap<>(declared.getOrDefault(column, Map.of()));
            TypeGuess guess = guesses.getOrDefault(column, new TypeGuess());
            own.computeIfPresent(column, (same, type) -> type == ColumnType.TEXT ? guess.forDeclaredText() : type);
            if (own.isEmpty() && mayGuess) {
                guess.addTo(own, column);
            }
            boolean fits = own.keySet().stream().allMatch(it -> it.length() <= ColumnTypes.MAX_PATH_LENGTH)
                    && all.size() + own.size() <= ColumnTypes.MAX_TYPES / 2
                    && ColumnTypes.format(all).length()
                                    + ColumnTypes.format(own).length()
                            <= MAX_CHARS;
            if (fits) {
                all.putAll(own);
            }
        }
        return all;
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (!misfits.isEmpty()) {
            warnings.add("some values do not fit " + String.join(", ", misfits)
                    + ", so they will match no test but ne, and sort last");
        }
        view.columns().stream()
                .filter(this::mayBeDecimal)
                .forEach(column -> warnings.add("the schema declares " + column
                        + " as a string, so \"10.5\" sorts before \"9.5\". If it is a number, pass --types " + column
                        + ":numeric"));
        return warnings;
    }

    private boolean mayBeDecimal(String column) {
        return !view.types().containsKey(column)
                && declared.getOrDefault(column, Map.of()).get(column) == ColumnType.TEXT
                && guesses.getOrDefault(column, new TypeGuess()).looksLikeDecimals();
    }
}
