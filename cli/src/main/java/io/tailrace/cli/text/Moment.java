// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import io.tailrace.protocol.text.Quantities;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses points in time, such as {@code earliest}, {@code 10m}, {@code yesterday}, {@code 2026-12-20}, {@code 18:30}.
 */
public final class Moment {

    /** The special timestamps of Kafka's ListOffsets. */
    public static final long EARLIEST = -2;

    public static final long LATEST = -1;

    public static final String FORMS =
            "earliest, latest, an age (10m, 2h, 7d) or a date (yesterday, 2026-12-20, 2026-12-20T18:00Z)";

    private static final Pattern ISO = Pattern.compile("(\\d{4})-(\\d\\d?)-(\\d\\d?)(?:[t ]+(.+))?");
    private static final Pattern DOTS = Pattern.compile("(\\d\\d?)\\.\\s?(\\d\\d?)\\.\\s?(\\d{4})(?:[, ]+(.+))?");
    private static final Pattern SLASHES = Pattern.compile("\\d+/\\d+/\\d+.*");
    private static final Pattern TIME =
            Pattern.compile("(\\d\\d?):(\\d\\d)(?::(\\d\\d)(?:[.,](\\d{1,9}))?)?\\s*(z|utc|[+-]\\d\\d:?\\d\\d)?");
    private static final Pattern EPOCH_MS = Pattern.compile("\\d{12,14}");

    private Moment() {}

    /**
     * Parses a point in time, relative to the current time and the system's time zone. Loading the time zone is slow,
     * so that is skipped for "earliest" and "latest".
     */
    public static long parse(String written) {
        OptionalLong end = end(written.strip().toLowerCase(Locale.ROOT));
        return end.isPresent() ? end.getAsLong() : parse(written, ZonedDateTime.now());
    }

    /**
     * Returns milliseconds since the epoch, {@link #EARLIEST} or {@link #LATEST}. Dates use the zone of {@code now}
     * unless they name one.
     *
     * @throws IllegalArgumentException if the text is invalid; the message lists the valid forms
     */
    public static long parse(String written, ZonedDateTime now) {
        String text = written.strip().toLowerCase(Locale.ROOT);
        try {
            OptionalLong end = end(text);
            if (end.isPresent()) {
                return end.getAsLong();
            }
            return switch (text) {
                case "today" -> startOf(now.toLocalDate(), now.getZone());
                case "yesterday" -> startOf(now.toLocalDate().minusDays(1), now.getZone());
                default -> date(text, now);
            };
        } catch (DateTimeException impossible) {
            throw new IllegalArgumentException(
                    "'" + written + "' is not a valid date: " + impossible.getMessage(), impossible);
        } catch (ArithmeticException | NumberFormatException far) {
            throw new IllegalArgumentException("'" + written + "' is too long ago", far);
        }
    }

    private static OptionalLong end(String text) {
        return switch (text) {
            case "earliest", "beginning", "start", "oldest" -> OptionalLong.of(EARLIEST);
            case "latest", "end", "newest", "now" -> OptionalLong.of(LATEST);
            default -> OptionalLong.empty();
        };
    }

    private static long date(String text, ZonedDateTime now) {
        OptionalLong age = ageMs(text.endsWith(" ago") ? text.substring(0, text.length() - 4) : text);
        if (age.isPresent()) {
            return Math.max(0, now.toInstant().toEpochMilli() - age.getAsLong());
        }
        if (EPOCH_MS.matcher(text).matches()) {
            return Long.parseLong(text);
        }
        Matcher iso = ISO.matcher(text);
        if (iso.matches()) {
            return at(LocalDate.of(number(iso, 1), number(iso, 2), number(iso, 3)), iso.group(4), now.getZone());
        }
        Matcher dots = DOTS.matcher(text);
        if (dots.matches()) {
            return at(LocalDate.of(number(dots, 3), number(dots, 2), number(dots, 1)), dots.group(4), now.getZone());
        }
        if (TIME.matcher(text).matches()) {
            return at(now.toLocalDate(), text, now.getZone());
        }
        if (SLASHES.matcher(text).matches()) {
            throw new IllegalArgumentException("'" + text + "' is ambiguous: write the year first, as in 2026-12-20");
        }
        throw new IllegalArgumentException("'" + text + "' is none of " + FORMS);
    }

    private static int number(Matcher found, int group) {
        return Integer.parseInt(found.group(group));
    }

    private static long startOf(LocalDate day, ZoneId zone) {
        return day.atStartOfDay(zone).toInstant().toEpochMilli();
    }

    private static long at(LocalDate day, @Nullable String time, ZoneId here) {
        if (time == null) {
            return startOf(day, here);
        }
        Matcher parts = TIME.matcher(time.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + time + "' is not a time of day, such as 18:00 or 18:00:30Z");
        }
        String fraction = parts.group(4) == null ? "" : parts.group(4);
        LocalTime of = LocalTime.of(
                number(parts, 1),
                number(parts, 2),
                parts.group(3) == null ? 0 : number(parts, 3),
                Integer.parseInt((fraction + "000000000").substring(0, 9)));
        String zone = parts.group(5);
        ZoneId there =
                zone == null ? here : zone.startsWith("z") || zone.equals("utc") ? ZoneOffset.UTC : ZoneOffset.of(zone);
        Instant instant = ZonedDateTime.of(day, of, there).toInstant();
        return Math.max(0, instant.toEpochMilli());
    }

    /** Parses a duration such as {@code 90s}, {@code 1h30m} or {@code 2 weeks}. Returns empty for other text. */
    public static OptionalLong ageMs(String text) {
        BigDecimal ms = Quantities.millis(text).orElse(null);
        return ms == null || ms.compareTo(BigDecimal.valueOf(Long.MAX_VALUE / 2)) > 0
                ? OptionalLong.empty()
                : OptionalLong.of(ms.setScale(0, RoundingMode.HALF_UP).longValue());
    }
}
