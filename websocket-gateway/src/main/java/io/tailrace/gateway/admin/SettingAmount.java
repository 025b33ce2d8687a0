// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Parses sizes and times with units, in the forms that the commands accept too: {@code retention.ms=7d}, {@code segment.bytes=512MB}. */
final class SettingAmount {

    private static final Pattern NUMBER = Pattern.compile("-?\\d+");
    private static final Pattern SIZE = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([kmgt]?)(i?b?)");
    private static final Pattern TIME = Pattern.compile("(?:\\d+(?:\\.\\d+)?\\s*[a-z]+\\s*)+");
    private static final Pattern PART = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([a-z]+)");

    private SettingAmount() {}

    /** Converts a value to milliseconds or bytes, if the setting's name ends with that unit. */
    static String plain(String name, String value) {
        String text = value.strip().toLowerCase(Locale.ROOT);
        boolean isTime = name.endsWith(".ms");
        boolean isSize = name.endsWith("bytes") || name.endsWith("byte_rate");
        if (!isTime && !isSize || NUMBER.matcher(text).matches()) {
            return value;
        }
        BigDecimal amount = isTime ? ms(text) : bytes(text);
        if (amount == null || amount.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw new AdminException(
                    Errors.INVALID_CONFIG,
                    name + " must be "
                            + (isTime
                                    ? "a time, such as 7d, 12h or 60000 (ms)"
                                    : "a size, such as 512MB, 1GiB or 1048576"));
        }
        return Long.toString(amount.longValue());
    }

    /** {@code 10MB} is ten million, {@code 10MiB} and {@code 10M} are 10 × 1024 × 1024. */
    private static @Nullable BigDecimal bytes(String text) {
        Matcher size = SIZE.matcher(text);
        if (!size.matches()) {
            return null;
        }
        int power = size.group(2).isEmpty() ? 0 : "kmgt".indexOf(size.group(2)) + 1;
        BigDecimal step = BigDecimal.valueOf(size.group(3).equals("b") ? 1000 : 1024);
        return new BigDecimal(size.group(1)).multiply(step.pow(power));
    }

    /** Such as {@code 90s}, {@code 1h30m} or {@code 2 weeks}. */
    private static @Nullable BigDecimal ms(String text) {
        if (!TIME.matcher(text).matches()) {
            return null;
        }
        BigDecimal sum = BigDecimal.ZERO;
        for (Matcher part = PART.matcher(text); part.find(); ) {
            long unit = unitMs(part.group(2));
            if (unit == 0) {
                return null;
            }
            sum = sum.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
        }
        return sum;
    }

    private static long unitMs(String unit) {
        return switch (unit) {
            case "ms" -> 1;
            case "s", "sec", "secs", "second", "seconds" -> 1_000;
            case "m", "min", "mins", "minute", "minutes" -> 60_000;
            case "h", "hr", "hrs", "hour", "hours" -> 3_600_000;
            case "d", "day", "days" -> 86_400_000;
            case "w", "week", "weeks" -> 604_800_000;
            default -> 0;
        };
    }
}
