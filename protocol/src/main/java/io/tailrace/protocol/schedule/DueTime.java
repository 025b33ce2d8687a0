// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.protocol.text.Quantities;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;

/** Parses the header that says when a scheduled record is due. */
public final class DueTime {
    public static final String AT = "deliver-at";
    public static final String AFTER = "deliver-after";
    public static final int MAX_DELAY_DAYS = 3_660;

    private static final long MAX_DELAY_MS = Duration.ofDays(MAX_DELAY_DAYS).toMillis();
    private static final int MAX_BYTES = 100;

    /** This is 1973 in milliseconds, and the year 5138 in seconds. */
    private static final BigDecimal MIN_EPOCH_MS = BigDecimal.valueOf(100_000_000_000L);

    private static final Pattern NUMBER = Pattern.compile("\\d+(\\.\\d+)?");
    private static final Pattern DATE = Pattern.compile(
            "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?) ?(Z|UTC|[+-]\\d\\d(?::?\\d\\d)?)?(?:\\[[^]]+])?)?");

    private DueTime() {}

    /**
     * Returns the due time in milliseconds since 1970, rounded up. Of several headers, the last counts.
     *
     * @param writtenMs the time from which a delay counts
     * @throws IllegalArgumentException with a message for the producer
     */
    public static long of(Header[] headers, long writtenMs) {
        Header found = null;
        for (Header header : headers) {
            if (header.key().equals(AT) || header.key().equals(AFTER)) {
                found = header;
            }
        }
        if (found == null) {
            throw new IllegalArgumentException(
                    "it needs the header " + AT + " or " + AFTER + ", or a null value to cancel");
        }
        String text = text(found);
        BigDecimal dueMs = found.key().equals(AT) ? time(text) : delay(text).add(BigDecimal.valueOf(writtenMs));
        return dueMs.setScale(0, RoundingMode.CEILING)
                .max(BigDecimal.ZERO)
                .min(BigDecimal.valueOf(Long.MAX_VALUE))
                .longValue();
    }

    /** Returns true if the headers name a due time, valid or not. */
    public static boolean isIn(Header[] headers) {
        for (Header header : headers) {
            if (header.key().equals(AT) || header.key().equals(AFTER)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Checks the headers of a new schedule, as {@link #of} does, and the limit of its delay. Only a retry may have both
     * names: it has copied a time that has passed from a delivered record, and has added a delay behind it.
     */
    public static void check(Header[] headers, long nowMs) {
        int at = lastIndex(headers, AT);
        int after = lastIndex(headers, AFTER);
        if (at >= 0 && after >= 0) {
            boolean isRetry = at < after && of(new Header[] {headers[at]}, nowMs) <= nowMs;
            if (!isRetry) {
                throw new IllegalArgumentException("it has both " + AT + " and " + AFTER + "; remove one");
            }
        }
        if (of(headers, nowMs) - nowMs > MAX_DELAY_MS) {
            throw new IllegalArgumentException("it is due in more than " + MAX_DELAY_DAYS
                    + " days, which is the limit; a number in " + AT + " counts milliseconds");
        }
    }

    private static int lastIndex(Header[] headers, String name) {
        int index = headers.length - 1;
        while (index >= 0 && !headers[index].key().equals(name)) {
            index--;
        }
        return index;
    }

    private static String text(Header header) {
        byte[] value = header.value();
        String text = value == null || value.length > MAX_BYTES ? "" : new String(value, UTF_8).strip();
        if (text.isEmpty() || text.chars().anyMatch(c -> c < ' ' || c > '~')) {
            throw new IllegalArgumentException(header.key() + " must be a short ASCII text, such as "
                    + (header.key().equals(AT) ? "2030-01-31T09:00:00Z" : "15m"));
        }
        // Spring's header mapper writes JSON.
        return text.length() > 2 && text.startsWith("\"") && text.endsWith("\"")
                ? text.substring(1, text.length() - 1)
                : text;
    }

    private static BigDecimal time(String text) {
        if (NUMBER.matcher(text).matches()) {
            BigDecimal ms = new BigDecimal(text);
            if (ms.compareTo(MIN_EPOCH_MS) < 0) {
                throw invalid(AT, text, "looks like seconds; give milliseconds since 1970");
            }
            return ms;
        }
        Matcher date = DATE.matcher(text.toUpperCase(Locale.ROOT));
        if (!date.matches()) {
            throw invalid(AT, text, "is neither a time such as 2030-01-31T09:00:00Z nor milliseconds since 1970");
        }
        String zone = date.group(3);
        if (zone == null) {
            throw invalid(AT, text, "has no time zone; write it as 2030-01-31T09:00:00Z or 2030-01-31T09:00:00+01:00");
        }
        try {
            Instant time = LocalDateTime.parse(
                            date.group(1) + "T" + date.group(2).replace(',', '.'))
                    .toInstant(zone.equals("UTC") ? ZoneOffset.UTC : ZoneOffset.of(zone));
            return millis(time.getEpochSecond(), time.getNano());
        } catch (DateTimeException e) {
            throw invalid(AT, text, "is a time that does not exist");
        }
    }

    private static BigDecimal delay(String text) {
        boolean isNegative = text.startsWith("-");
        String amount = isNegative ? text.substring(1) : text;
        if (amount.equals("0")) {
            return BigDecimal.ZERO;
        }
        if (NUMBER.matcher(amount).matches()) {
            throw invalid(
                    AFTER, text, "has no unit; write " + text + "s for seconds or " + text + "ms for milliseconds");
        }
        try {
            BigDecimal ms = Quantities.millis(amount).orElseGet(() -> {
                Duration iso = Duration.parse(amount);
                return millis(iso.getSeconds(), iso.getNano());
            });
            return isNegative ? ms.negate() : ms;
        } catch (DateTimeException e) {
            throw invalid(AFTER, text, "is not a delay such as 500ms, 15m, 1h30m, 7d or PT15M");
        }
    }

    private static BigDecimal millis(long seconds, int nanos) {
        return BigDecimal.valueOf(seconds, -3).add(BigDecimal.valueOf(nanos, 6));
    }

    private static IllegalArgumentException invalid(String header, String text, String cause) {
        return new IllegalArgumentException(header + "=" + text + " " + cause);
    }
}
