// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the failed handshakes of a port, and logs their causes. Thread-safe. */
public final class FailedHandshakes {

    private static final Logger LOG = LoggerFactory.getLogger(FailedHandshakes.class);
    private static final int MAX_CAUSE_CHARS = 300;

    private final String port;
    private final Runnable counter;
    private final BooleanSupplier mayLog;
    private long total;

    /** @param mayLog limits the rate of lines; it is called by one thread at a time */
    public FailedHandshakes(String port, Runnable counter, BooleanSupplier mayLog) {
        this.port = port;
        this.counter = counter;
        this.mayLog = mayLog;
    }

    synchronized void add(@Nullable String peerHost, Throwable failure) {
        if (failure instanceof IOException && !(failure instanceof SSLException)) {
            return; // the peer has only hung up, as a load balancer's probe does
        }
        counter.run();
        total++;
        if (mayLog.getAsBoolean()) {
            // The cause may quote the peer's certificate.
            String cause = TlsContext.describe(failure).replaceAll("\\p{Cntrl}", " ");
            LOG.info(
                    "TLS handshake failed at {}: remote={} total={} reason={}",
                    port,
                    Objects.requireNonNullElse(peerHost, "unknown"),
                    total,
                    cause.substring(0, Math.min(cause.length(), MAX_CAUSE_CHARS)));
        }
    }
}
