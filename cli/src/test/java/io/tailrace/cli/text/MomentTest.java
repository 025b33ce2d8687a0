// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentTest {

    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-12-20T17:00:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "2026-12-24T18:00:00Z, 2026-12-24T18:00:00Z",
        "2026-12-24T18:00:00.25Z, 2026-12-24T18:00:00.250Z",
        "2026-12-24T18:00:00+02:00, 2026-12-24T16:00:00Z",
        "2026-12-20, 2026-12-19T23:00:00Z",
        "2026-7-1, 2026-06-30T22:00:00Z",
        "2026-12-20 08:30, 2026-12-20T07:30:00Z",
        "20.12.2026 08:30, 2026-12-20T07:30:00Z",
        "today, 2026-12-19T23:00:00Z",
        "Yesterday, 2026-12-18T23:00:00Z",
        "08:30, 2026-12-20T07:30:00Z",
        "90s, 2026-12-20T15:58:30Z",
        "10m, 2026-12-20T15:50:00Z",
        "1h30m, 2026-12-20T14:30:00Z",
        "2 days ago, 2026-12-18T16:00:00Z",
        "1766246400000, 2025-12-20T16:00:00Z"
    })
    void datesAreReadAsPeopleWriteThem(String written, Instant meant) {
        assertThat(Instant.ofEpochMilli(Moment.parse(written, NOW))).isEqualTo(meant);
    }

    @Test
    void theEndsHaveNames() {
        assertThat(Moment.parse("earliest", NOW)).isEqualTo(-2);
        assertThat(Moment.parse("latest", NOW)).isEqualTo(-1);
        assertThat(Moment.parse("Latest")).isEqualTo(-1);
    }

    @Test
    void aDayThatMayBeTwoIsNotGuessed() {
        assertThatThrownBy(() -> Moment.parse("01/02/2026", NOW)).hasMessageContaining("write the year first");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "soon", "10x", "2026-13-01", "2026-12-20 25:00", "2026-12-20T", "-5m"})
    void rejectsAndQuotesAnInvalidDate(String written) {
        assertThatThrownBy(() -> Moment.parse(written, NOW))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'");
    }
}
