// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.gateway.session.Filter.FieldTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tests the fields of a JSON value. It parses the whole value, but creates objects only for the tested fields. An
 * instance tests one record's value.
 */
final class FieldTests {

    private static final JsonFactory FACTORY = new JsonFactory();

    /** A placeholder for the value of a tested field that is an object or array. It equals no operand. */
    private static final Object STRUCTURE = new Object();

    /** Matches long numbers in text form. Schema decoders write a number as a string if JavaScript would round it. */
    private static final Pattern LONG_NUMBER = Pattern.compile("-?(?=[\\d.]{16,100}$)\\d+(\\.\\d+)?");

    private final List<FieldTest> tests;
    private final JsonParser parser;
    private final boolean isDecoded;

    /** The wildcard in a path, which matches any array element or any field name. */
    private static final String ANY = "*";

    /** For each test, whether the part of the value that has been parsed so far satisfies it. */
    private final boolean[] hold;

    private FieldTests(List<FieldTest> tests, JsonParser parser, boolean isDecoded) {
        this.isDecoded = isDecoded;
        this.tests = tests;
        this.parser = parser;
        this.hold = new boolean[tests.size()];
    }

    /** Whether all tests hold. A value that is not JSON has no fields, so they fail. */
    static boolean fit(List<FieldTest> tests, @Nullable ByteBuffer value) {
        return fit(tests, value, false);
    }

    /** Like {@link #fit(List, ByteBuffer)}, for JSON from a schema decoder, in which long numbers are strings. */
    static boolean fitDecoded(List<FieldTest> tests, ByteBuffer json) {
        return fit(tests, json, true);
    }

    private static boolean fit(List<FieldTest> tests, @Nullable ByteBuffer value, boolean isDecoded) {
        if (tests.isEmpty() || value == null) {
            return tests.isEmpty();
        }
        byte[] bytes = new byte[value.remaining()];
        value.duplicate().get(bytes);
        try (JsonParser parser = FACTORY.createParser(bytes)) {
            FieldTests reading = new FieldTests(tests, parser, isDecoded);
            if (parser.nextToken() == null) {
                return false;
            }
            boolean[] all = new boolean[tests.size()];
            Arrays.fill(all, true);
            reading.read(0, all);
            return parser.nextToken() == null && reading.allHold();
        } catch (IOException notJson) {
            return false;
        }
    }

    /**
     * Parses the current JSON value, which is nested {@code depth} levels deep, and applies the tests whose path ends
     * there.
     *
     * @param asked for each test, whether its path leads to this value or into it
     */
    private void read(int depth, boolean[] asked) throws IOException {
        JsonToken token = parser.currentToken();
        boolean isStructure = token.isStructStart();
        for (int i = 0; i < asked.length; i++) {
            if (asked[i] && tests.get(i).path().size() == depth) {
                hold[i] |= holds(tests.get(i), isStructure ? STRUCTURE : plain(token, tests.get(i)));
            }
        }
        if (token == JsonToken.START_OBJECT) {
            while (parser.nextToken() != JsonToken.END_OBJECT) {
                String name = parser.currentName();
                parser.nextToken();
                descend(depth, asked, name);
            }
        } else if (token == JsonToken.START_ARRAY) {
            for (int i = 0; parser.nextToken() != JsonToken.END_ARRAY; i++) {
                descend(depth, asked, Integer.toString(i));
            }
        }
    }

    private void descend(int depth, boolean[] asked, String step) throws IOException {
        boolean @Nullable [] further = null;
        for (int i = 0; i < asked.length; i++) {
            List<String> path = tests.get(i).path();
            if (asked[i]
                    && path.size() > depth
                    && (path.get(depth).equals(step) || path.get(depth).equals(ANY))) {
                further = further == null ? new boolean[asked.length] : further;
                further[i] = true;
                hold[i] &= path.contains(ANY); // If a field name occurs twice, forget the result of its earlier value.
            }
        }
        if (further == null) {
            parser.skipChildren();
        } else {
            read(depth + 1, further);
        }
    }

    private @Nullable Object plain(JsonToken token, FieldTest test) throws IOException {
        return switch (token) {
            case VALUE_STRING ->
                isDecoded
                                && test.operand() instanceof Number
                                && LONG_NUMBER.matcher(parser.getText()).matches()
                        ? new BigDecimal(parser.getText())
                        : parser.getText();
            case VALUE_NUMBER_INT -> parser.getNumberValue();
            case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
            case VALUE_TRUE -> true;
            case VALUE_FALSE -> false;
            default -> null;
        };
    }

    /** Returns true if every test was satisfied. A test of a missing field fails, even if its comparison is "ne". */
    private boolean allHold() {
        for (boolean one : hold) {
            if (!one) {
                return false;
            }
        }
        return true;
    }

    private static boolean holds(FieldTest test, @Nullable Object value) {
        return switch (test.comparison()) {
            case EQ -> same(value, test.operand());
            case NE -> !same(value, test.operand());
            case LT -> ordered(value, test.operand(), List.of(-1));
            case LE -> ordered(value, test.operand(), List.of(-1, 0));
            case GT -> ordered(value, test.operand(), List.of(1));
            case GE -> ordered(value, test.operand(), List.of(1, 0));
            case PREFIX ->
                value instanceof String text && test.operand() instanceof String prefix && text.startsWith(prefix);
        };
    }

    private static boolean same(@Nullable Object left, @Nullable Object right) {
        return (left instanceof Number && right instanceof Number)
                        || (left instanceof String && right instanceof String)
                ? ordered(left, right, List.of(0))
                : Objects.equals(left, right);
    }

    private static boolean ordered(@Nullable Object left, @Nullable Object right, List<Integer> wanted) {
        if (left instanceof BigDecimal exact && right instanceof Number b && !(b instanceof Double)) {
            return wanted.contains(exact.compareTo(new BigDecimal(b.toString())));
        }
        if (left instanceof Number a && right instanceof Number b) {
            boolean whole = !isFraction(a) && !isFraction(b);
            return wanted.contains(
                    whole
                            ? Long.compare(a.longValue(), b.longValue())
                            : Double.compare(a.doubleValue(), b.doubleValue()));
        }
        return left instanceof String a && right instanceof String b && wanted.contains(TimeOrder.compare(a, b));
    }

    private static boolean isFraction(Number number) {
        return !(number instanceof Integer || number instanceof Long);
    }
}
