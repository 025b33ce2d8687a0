// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Avro's logical types for dates and times, as ISO 8601 texts. */
enum AvroTime {
    DATE(1),
    TIME_MILLIS(1_000),
    TIME_MICROS(1_000_000),
    TIMESTAMP_MILLIS(1_000),
    TIMESTAMP_MICROS(1_000_000),
    TIMESTAMP_NANOS(1_000_000_000),
    LOCAL_TIMESTAMP_MILLIS(1_000),
    LOCAL_TIMESTAMP_MICROS(1_000_000),
    LOCAL_TIMESTAMP_NANOS(1_000_000_000);

    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final long SECONDS_PER_DAY = 86_400;
    private static final Map<String, AvroTime> BY_NAME = Arrays.stream(values())
            .collect(Collectors.toMap(
                    time -> time.name().toLowerCase(Locale.ROOT).replace('_', '-'), time -> time));

    private final long perSecond;

    AvroTime(long perSecond) {
        this.perSecond = perSecond;
    }

    static @Nullable AvroTime of(Schema schema) {
        return schema.getLogicalType() == null
                ? null
                : BY_NAME.get(schema.getLogicalType().getName());
    }

    /** Formats a value as ISO 8601. Returns null for a time of day that is negative or 24 hours or more. */
    @Nullable
    String format(long value) {
        long seconds = Math.floorDiv(value, perSecond);
        int nanos = (int) (Math.floorMod(value, perSecond) * (NANOS_PER_SECOND / perSecond));
        return switch (this) {
            case DATE -> LocalDate.ofEpochDay(value).toString();
            case TIME_MILLIS, TIME_MICROS ->
                seconds < 0 || seconds >= SECONDS_PER_DAY
                        ? null
                        : DateTimeFormatter.ISO_LOCAL_TIME.format(
                                LocalTime.ofSecondOfDay(seconds).withNano(nanos));
            case TIMESTAMP_MILLIS, TIMESTAMP_MICROS, TIMESTAMP_NANOS ->
                Instant.ofEpochSecond(seconds, nanos).toString();
            default ->
                DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(
                        LocalDateTime.ofEpochSecond(seconds, nanos, ZoneOffset.UTC));
        };
    }

    /** Parses an ISO 8601 text to a number in this type's unit. Finer digits are dropped. */
    long parse(JsonNode value) {
        String text = value.asText();
        try {
            return switch (this) {
                case DATE -> Math.toIntExact(LocalDate.parse(text).toEpochDay());
                case TIME_MILLIS, TIME_MICROS -> LocalTime.parse(text).toNanoOfDay() / (NANOS_PER_SECOND / perSecond);
                case TIMESTAMP_MILLIS, TIMESTAMP_MICROS, TIMESTAMP_NANOS ->
                    units(OffsetDateTime.parse(text).toInstant());
                default -> units(LocalDateTime.parse(text).toInstant(ZoneOffset.UTC));
            };
        } catch (DateTimeException | ArithmeticException e) {
            throw JsonText.mismatch("a number or a text like \"" + format(0) + "\"", value);
        }
    }

    private long units(Instant time) {
        return BigInteger.valueOf(time.getEpochSecond())
                .multiply(BigInteger.valueOf(perSecond))
                .add(BigInteger.valueOf(time.getNano() / (NANOS_PER_SECOND / perSecond)))
                .longValueExact();
    }
}
