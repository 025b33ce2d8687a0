// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.health.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CertificateWatchTest {

    @Test
    void aCertificateIsReportedTwoWeeksAheadOrInTheLastFifthOfItsLife() {
        assertThat(code(365, 350)).isEmpty();
        assertThat(code(365, 352)).hasValue("certificate-expiring");
        assertThat(code(10, 7)).isEmpty();
        assertThat(code(10, 9)).hasValue("certificate-expiring");
        assertThat(code(10, 11)).hasValue("certificate-expired");
    }

    private static Optional<String> code(int lifeDays, int ageDays) {
        Instant start = Instant.EPOCH;
        return CertificateChecks.expiry(
                        1,
                        "listener SSL",
                        start,
                        start.plus(Duration.ofDays(lifeDays)),
                        start.plus(Duration.ofDays(ageDays)))
                .map(Problem::code);
    }
}
