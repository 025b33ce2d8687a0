// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** The handshakes and certificates of all ports. The log and the status name the port. */
public final class TlsMeters {

    private final Counter failed;

    /** @param expiry returns when the first of the node's certificates expires */
    public TlsMeters(MeterRegistry registry, Supplier<Optional<Instant>> expiry) {
        failed = Counter.builder("tailrace.tls.handshakes.failed")
                .description("Incoming TLS handshakes that failed")
                .register(registry);
        Gauge.builder(
                        "tailrace.tls.certificate.expiry.timestamp.seconds",
                        () -> expiry.get().map(Instant::getEpochSecond).orElse(0L))
                .description("Time at which the first certificate in use expires; 0 without certificates")
                .register(registry);
    }

    public void handshakeFailed() {
        failed.increment();
    }
}
