// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares ISO 8601 texts as times. Their order as strings is wrong if they differ in offset, or in the length of their fractions. */
final class TimeOrder {

    private static final Pattern TIME = Pattern.compile(
            "(?:([-+]?\\d{4,9}-\\d\\d-\\d\\d)T)?(\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?)(Z|[-+]\\d\\d:\\d\\d)?");

    private TimeOrder() {}

    /** Returns -1, 0 or 1. Texts that are not both timestamps, or both times of day, compare as strings. */
    static int compare(String left, String right) {
        if (left.indexOf(':') > 0 && right.indexOf(':') > 0) {
            Matcher a = TIME.matcher(left);
            Matcher b = TIME.matcher(right);
            if (b.matches() && a.matches() && (a.group(1) == null) == (b.group(1) == null)) {
                try {
                    // If only one of the two has a zone offset, compare both as local times.
                    boolean hasOffsets = a.group(3) != null && b.group(3) != null;
                    return Integer.signum(instant(a, hasOffsets).compareTo(instant(b, hasOffsets)));
                } catch (DateTimeException notATime) {
                    return Integer.signum(left.compareTo(right));
                }
            }
        }
        return Integer.signum(left.compareTo(right));
    }

    private static Instant instant(Matcher time, boolean hasOffset) {
        LocalDate date = time.group(1) == null ? LocalDate.EPOCH : LocalDate.parse(time.group(1));
        return date.atTime(LocalTime.parse(time.group(2)))
                .toInstant(hasOffset ? ZoneOffset.of(time.group(3)) : ZoneOffset.UTC);
    }
}
