// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.text;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts setting values with units, such as {@code retention.ms=7d} or {@code segment.bytes=1GiB}. */
public final class Amount {

    private static final Pattern SIZE = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([kmgt]?)(i?b?)");

    private Amount() {}

    /**
     * Returns the value as a plain number. Any other text is returned unchanged, so that the broker reports the error.
     */
    public static String forKey(String key, String value) {
        if (key.endsWith(".ms")) {
            return plain(Moment.ageMs(value), value);
        }
        return key.endsWith("bytes") || key.endsWith("byte_rate") ? plain(bytes(value), value) : value;
    }

    private static String plain(OptionalLong understood, String value) {
        return understood.isPresent() ? Long.toString(understood.getAsLong()) : value;
    }

    /** Parses a size. {@code 10MB} is ten million; {@code 10MiB} and {@code 10M} are 10 × 1024 × 1024. */
    static OptionalLong bytes(String text) {
        Matcher size = SIZE.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!size.matches()) {
            return OptionalLong.empty();
        }
        int power = " kmgt".indexOf(size.group(2).isEmpty() ? " " : size.group(2));
        long step = size.group(3).equals("b") ? 1000 : 1024;
        BigDecimal bytes =
                new BigDecimal(size.group(1)).multiply(BigDecimal.valueOf(step).pow(power));
        return bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0
                ? OptionalLong.empty()
                : OptionalLong.of(bytes.longValue());
    }
}
