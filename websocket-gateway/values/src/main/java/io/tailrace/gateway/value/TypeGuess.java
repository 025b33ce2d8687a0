// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import java.math.BigDecimal;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Finds the type of a column, and those of its fields, from a sample of its values. Where the sample leaves doubt, it chooses {@code any}. */
public final class TypeGuess {

    private static final BigDecimal MAX_SAFE_INTEGER = BigDecimal.valueOf((1L << 53) - 1);
    private static final int MAX_DEPTH = 4;
    private static final int MAX_FIELDS = 32;

    /**
     * The forms of the values so far. {@code INTEGER} stands for a string such as "20", {@code NUMERIC} for one such as "19.90", and
     * {@code ANY} for an array.
     */
    private final Set<ColumnType> forms = EnumSet.noneOf(ColumnType.class);

    private final Map<String, TypeGuess> children = new LinkedHashMap<>();
    private boolean hasInfiniteNumber;
    private int objects;

    /** How many of the enclosing objects have had this field. */
    private int occurrences;

    private boolean hasOtherFields;

    /** Adds a value, which is valid JSON. */
    public void add(String json) {
        add(new JsonBytes(json.getBytes(UTF_8)), 0, 0);
    }

    private void add(JsonBytes json, int at, int depth) {
        occurrences++;
        if (!json.isStructure(at)) {
            addScalar(json.value(at));
            return;
        }
        forms.add(json.isObject(at) ? ColumnType.OBJECT : ColumnType.ANY);
        objects++;
        for (JsonBytes.Children it = json.children(at); it.next(); ) {
            String name = json.isObject(at) ? it.name() : ColumnTypes.ITEMS;
            boolean isNamable = !json.isObject(at) || ColumnTypes.isStep(name);
            if (isNamable && depth < MAX_DEPTH && (children.size() < MAX_FIELDS || children.containsKey(name))) {
                children.computeIfAbsent(name, first -> new TypeGuess()).add(json, it.at, depth + 1);
            } else {
                hasOtherFields = true;
            }
        }
    }

    private void addScalar(Value value) {
        String text = value.asString();
        BigDecimal number = value.decimal();
        if (value.nonFinite() != 0) {
            hasInfiniteNumber = true;
        } else if (text == null && number != null) {
            boolean isLong = number.scale() == 0 && number.abs().compareTo(MAX_SAFE_INTEGER) > 0;
            forms.add(isLong ? ColumnType.BIGINT : ColumnType.NUMBER);
        } else if (value.isBoolean()) {
            forms.add(ColumnType.BOOLEAN);
        } else if (text != null && !text.equals("infinity") && !text.equals("-infinity")) {
            // Only a code has leading zeros.
            forms.add(
                    number != null && number.scale() > 0
                            ? ColumnType.NUMERIC
                            : value.asNumber() != null ? ColumnType.INTEGER : formOf(text));
        }
    }

    private static ColumnType formOf(String text) {
        IsoTime time = IsoTime.parse(text);
        if (time == null) {
            JsonBytes json = new JsonBytes(text.getBytes(UTF_8));
            boolean isJson = (text.startsWith("{") || text.startsWith("[")) && json.isValid(0, json.bytes.length);
            return isJson ? ColumnType.JSON : ColumnType.TEXT;
        }
        if (!time.hasDate()) {
            return time.hasOffset() ? ColumnType.TIMETZ : ColumnType.TIME;
        }
        return !time.hasClock() ? ColumnType.DATE : time.hasOffset() ? ColumnType.TIMESTAMPTZ : ColumnType.TIMESTAMP;
    }

    /**
     * Returns the type for a column that a schema declares as a string. Schemas also use strings for timestamps and JSON, which the
     * order of texts would not serve. Digits stay a text, because no sample can tell prices from versions or codes.
     */
    public ColumnType forDeclaredText() {
        if (forms.equals(Set.of(ColumnType.JSON))) {
            return ColumnType.JSON;
        }
        boolean isTime = !forms.isEmpty()
                && Set.of(ColumnType.TIMESTAMP, ColumnType.TIMESTAMPTZ).containsAll(forms);
        return isTime ? ColumnType.ANY : ColumnType.TEXT;
    }

    /** Returns true if all values are strings of digits, and some have a fraction. */
    public boolean looksLikeDecimals() {
        return hasOnlyDigits() && forms.contains(ColumnType.NUMERIC);
    }

    private boolean hasOnlyDigits() {
        return Set.of(ColumnType.INTEGER, ColumnType.NUMERIC).containsAll(forms);
    }

    /** Adds the types of a column with this path. It adds none if the sample has only nulls. */
    public void addTo(Map<String, ColumnType> types, String path) {
        if (forms.equals(Set.of(ColumnType.OBJECT))) {
            // Only objects that all have the same fields are taken to have no others.
            boolean isClosed = objects > 1
                    && !hasOtherFields
                    && !children.isEmpty()
                    && children.values().stream().allMatch(it -> it.occurrences == objects);
            types.put(path, isClosed ? ColumnType.OBJECT : ColumnType.ANY);
            children.forEach((name, field) -> {
                if (isClosed && field.forms.isEmpty()) {
                    types.put(path + "." + name, ColumnType.ANY);
                } else if (field.occurrences == objects) {
                    field.addTo(types, path + "." + name);
                }
            });
        } else if (forms.equals(Set.of(ColumnType.ANY))) {
            TypeGuess items = children.get(ColumnTypes.ITEMS);
            if (items == null || items.forms.isEmpty()) {
                types.put(path + "." + ColumnTypes.ITEMS, ColumnType.ANY);
            } else {
                items.addTo(types, path + "." + ColumnTypes.ITEMS);
            }
        } else if (!forms.isEmpty()) {
            types.put(path, scalarType());
        }
    }

    private ColumnType scalarType() {
        if (Set.of(ColumnType.NUMBER, ColumnType.BIGINT).containsAll(forms)) {
            return hasInfiniteNumber
                    ? ColumnType.DOUBLE
                    : forms.contains(ColumnType.BIGINT) ? ColumnType.BIGINT : ColumnType.NUMBER;
        }
        if (hasOnlyDigits()) {
            return ColumnType.ANY; // "19.90" may be a price or a version, and "20" an amount or a code.
        }
        if (forms.size() == 1) {
            return forms.iterator().next();
        }
        if (Set.of(ColumnType.TIMESTAMP, ColumnType.TIMESTAMPTZ).containsAll(forms)) {
            return ColumnType.TIMESTAMPTZ;
        }
        boolean isText = forms.contains(ColumnType.TEXT)
                && Set.of(ColumnType.TEXT, ColumnType.INTEGER, ColumnType.DATE, ColumnType.TIME, ColumnType.JSON)
                        .containsAll(forms);
        return isText ? ColumnType.TEXT : ColumnType.ANY;
    }
}
