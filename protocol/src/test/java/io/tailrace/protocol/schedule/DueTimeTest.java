// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DueTimeTest {
    private static final long NOW_MS = Instant.parse("2030-01-31T09:00:00Z").toEpochMilli();

    private static Header[] headers(String... pairs) {
        return Stream.of(pairs)
                .map(it -> it.split("=", 2))
                .map(it -> new RecordHeader("deliver-" + it[0], it[1].getBytes(UTF_8)))
                .toArray(Header[]::new);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "at=2030-01-31T09:00:01Z | 1000",
                "at=2030-01-31t09:01z | 60000",
                "at=2030-01-31 10:00:00.25+01:00 | 250",
                "at=2030-01-31T04:00:00-0500 | 0",
                "at=2030-01-31 09:00:00+00 | 0",
                "at=2030-01-31 09:00:00 UTC | 0",
                "at=2030-01-31T09:00:00,000000001Z | 1",
                "at=2030-01-31T10:00+01:00[Europe/Berlin] | 0",
                "at=\"2030-01-31T08:59:59Z\" | -1000",
                "at=1896080400007 | 7",
                "at=1896080400007.5 | 8",
                "after=15m | 900000",
                "after=1h30m | 5400000",
                "after=1.5 seconds | 1500",
                "after=PT15M | 900000",
                "after=PT-1S | -1000",
                "after=-5ms | -5",
                "after=0 | 0",
                "after=3660d | 316224000000"
            })
    void readsTheUsualForms(String header, long delayMs) {
        DueTime.check(headers(header), NOW_MS);
        assertThat(DueTime.of(headers(header), NOW_MS)).isEqualTo(NOW_MS + delayMs);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "at=2030-01-31T09:00:00 | no time zone",
                "at=2030-01-31 | no time zone",
                "at=1896080400 | looks like seconds",
                "at=1896080400.25 | looks like seconds",
                "at=1896080400000000 | 3660 days",
                "at=99999999999999999999999 | 3660 days",
                "at=2030-02-30T09:00Z | does not exist",
                "at=tomorrow | neither",
                "at= | ASCII",
                "after=900 | no unit",
                "after=3661d | 3660 days",
                "after=P1M | not a delay",
                "in=5s | needs the header"
            })
    void namesTheCauseOfABadHeader(String header, String cause) {
        assertThatThrownBy(() -> DueTime.check(headers(header), NOW_MS)).hasMessageContaining(cause);
    }

    @Test
    void theLastHeaderCountsUnlessTheNamesDiffer() {
        assertThat(DueTime.of(headers("after=1s", "after=2s"), 0)).isEqualTo(2_000);
        assertThatThrownBy(() -> DueTime.check(headers("after=1s", "at=" + NOW_MS), NOW_MS))
                .hasMessageContaining("both");
    }

    @Test
    void aRetryMayAddADelayToATimeThatHasPassed() {
        Header[] retry = headers("at=" + NOW_MS, "after=1s");
        DueTime.check(retry, NOW_MS);
        assertThat(DueTime.of(retry, NOW_MS + 5)).isEqualTo(NOW_MS + 1_005);

        assertThatThrownBy(() -> DueTime.check(retry, NOW_MS - 1)).hasMessageContaining("both");
    }

    @Test
    void aMutatedHeaderGivesATimeOrACause() {
        Random random = new Random(1);
        String alphabet = "0123456789-+:., TZPHMSdw[]\"";
        List<String> valid =
                List.of("at=2030-01-31T10:00:00.25+01:00", "at=1896080400007", "after=1h30m", "after=P1DT15M");
        for (int i = 0; i < 3_000; i++) {
            StringBuilder text = new StringBuilder(valid.get(i % valid.size()));
            int at = random.nextInt(text.indexOf("=") + 1, text.length());
            text.replace(
                    at,
                    at + random.nextInt(3),
                    String.valueOf(alphabet.charAt(random.nextInt(alphabet.length())))
                            .repeat(i % 7 == 0 ? 20 : 1));
            try {
                assertThat(DueTime.of(headers(text.toString()), NOW_MS)).isNotNegative();
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageStartingWith("deliver-");
            }
        }
    }
}
