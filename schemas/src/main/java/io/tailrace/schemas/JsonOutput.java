// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;

/**
 * The JSON of one decoded record, with limits for length and depth.
 *
 * <p>A number that JavaScript would round is written as a string, so that pages keep all digits.
 */
final class JsonOutput {

    private static final long MAX_SAFE_INTEGER = (1L << 53) - 1;
    private static final int MAX_SAFE_DIGITS = 15;

    private final StringBuilder text = new StringBuilder(256);
    private final int maxLength;
    private int depth;
    private boolean needsComma;

    JsonOutput(int maxLength) {
        this.maxLength = maxLength;
    }

    /** Starts an object or array with its bracket. */
    void open(char bracket) {
        if (++depth > JsonText.MAX_DEPTH) {
            throw tooDeep();
        }
        next().append(bracket);
        needsComma = false;
    }

    void close(char bracket) {
        depth--;
        text.append(bracket);
        needsComma = true;
    }

    void name(String name) {
        string(name);
        text.append(':');
        needsComma = false;
    }

    void string(String value) {
        next().append('"');
        reserve(value.length());
        if (needsEscapes(value)) {
            JsonStringEncoder.getInstance().quoteAsString(value, text);
        } else {
            text.append(value);
        }
        text.append('"');
    }

    void bytes(byte[] value) {
        reserve(value.length);
        string(Base64.getEncoder().encodeToString(value));
    }

    void bool(boolean value) {
        next().append(value);
    }

    void nothing() {
        next().append("null");
    }

    void integer(long value) {
        if (value >= -MAX_SAFE_INTEGER && value <= MAX_SAFE_INTEGER) {
            next().append(value);
        } else {
            string(Long.toString(value));
        }
    }

    void unsigned(long value) {
        if (value >= 0) {
            integer(value);
        } else {
            string(Long.toUnsignedString(value));
        }
    }

    void floating(double value, boolean single) {
        if (!Double.isFinite(value)) {
            string(Double.toString(value));
        } else if (single) {
            next().append((float) value);
        } else {
            next().append(value);
        }
    }

    void decimal(byte[] unscaled, int scale) {
        if (unscaled.length > JsonText.MAX_DIGITS * 2 / 5 || Math.abs((long) scale) > JsonText.MAX_DIGITS) {
            throw new InvalidDataException("the decimal has too many digits");
        }
        BigDecimal value = new BigDecimal(unscaled.length == 0 ? BigInteger.ZERO : new BigInteger(unscaled), scale);
        String digits = value.toPlainString();
        // Compare by value, because losing trailing zeros of the fraction does not change the number.
        boolean isSafe = value.precision() <= MAX_SAFE_DIGITS
                || new BigDecimal(Double.toString(Math.max(-1e15, Math.min(value.doubleValue(), 1e15))))
                                .compareTo(value)
                        == 0;
        if (isSafe && scale >= 0 && scale < Double.MAX_EXPONENT / 4) {
            next().append(digits);
        } else {
            string(digits);
        }
    }

    /** Returns the position at which the next value will start. */
    int mark() {
        return text.length() + (needsComma ? 1 : 0);
    }

    String since(int mark) {
        return text.substring(mark);
    }

    /** Wraps the value written since {@code mark} as {@code {"name": value}}. */
    void wrap(int mark, String name) {
        text.insert(mark, "{\"" + new String(JsonStringEncoder.getInstance().quoteAsString(name)) + "\":")
                .append('}');
    }

    String finish() {
        reserve(0);
        return text.toString();
    }

    private StringBuilder next() {
        reserve(0);
        if (needsComma) {
            text.append(',');
        }
        needsComma = true;
        return text;
    }

    private void reserve(int characters) {
        if (characters > maxLength - text.length()) {
            throw tooLong(maxLength);
        }
    }

    static InvalidDataException tooDeep() {
        return new InvalidDataException("the data is nested deeper than " + JsonText.MAX_DEPTH + " levels");
    }

    static InvalidDataException tooLong(int maxLength) {
        return new InvalidDataException("the record's JSON is longer than " + maxLength + " characters");
    }

    private static boolean needsEscapes(String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                return true;
            }
        }
        return false;
    }
}
