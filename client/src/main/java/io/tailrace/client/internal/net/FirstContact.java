// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.net.SocketException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes wrong settings from unreachable brokers. Until a broker has answered once, an unknown host, an untrusted
 * certificate or a connection that closes without a response counts as permanent. After some seconds the client reports the
 * cause. After the first response the settings are known to be right, and all failures count as temporary. Pure.
 */
final class FirstContact {

    /**
     * How long a failure must last before it is reported as a wrong setting. Meanwhile other brokers can be tried, and
     * new DNS names can appear.
     */
    private static final long GRACE_MS = 4_000;

    /** How long callers get the reported failure before the client tries to connect again. */
    private static final long REPORT_MS = 2_000;

    private boolean isMade;
    private @Nullable KafkaException suspicion;

    /** The broker whose failure suggests a wrong setting. */
    private String suspect = "";

    private long sinceMs;
    private long reportedMs;

    /** Notes that a broker has responded to a request beyond the handshake. */
    void made() {
        isMade = true;
        suspicion = null;
    }

    /** Notes a connection that failed, or closed before its first response after the handshake. */
    void failed(String broker, Throwable failure, long nowMs) {
        if (isMade) {
            return;
        }
        if (find(SocketException.class, failure) != null) {
            // The connection was refused, unroutable or timed out. The broker may be restarting, which would explain
            // its earlier failure too.
            if (broker.equals(suspect)) {
                suspicion = null;
            }
            return;
        }
        if (suspicion == null) {
            sinceMs = nowMs;
            reportedMs = -1;
        }
        suspect = broker;
        suspicion = explain(broker, failure);
    }

    /** Returns the failure that indicates a wrong setting, once it has lasted for the grace period; otherwise null. */
    @Nullable
    KafkaException verdict(long nowMs) {
        if (suspicion == null || nowMs < sinceMs + GRACE_MS) {
            return null;
        }
        if (reportedMs < 0) {
            reportedMs = nowMs;
        } else if (nowMs > reportedMs + REPORT_MS) {
            suspicion = null;
        }
        return suspicion;
    }

    private static KafkaException explain(String broker, Throwable failure) {
        SSLException tls = find(SSLException.class, failure);
        if (tls != null) {
            return new SslAuthenticationException(
                    "no TLS connection to " + broker + ": " + deepest(tls).getMessage(), failure);
        }
        if (find(UnknownHostException.class, failure) != null) {
            return new ConfigException("cannot resolve the host name in " + broker);
        }
        return new KafkaException(
                "cannot talk to " + broker + " (" + deepest(failure).getMessage()
                        + "): is it a port for Kafka clients, and does it ask for TLS or a login? See ClientSecurity",
                failure);
    }

    private static Throwable deepest(Throwable failure) {
        Throwable it = failure;
        for (Throwable cause = it; cause != null; cause = cause.getCause()) {
            it = cause.getMessage() == null ? it : cause;
        }
        return it;
    }

    private static <T extends Throwable> @Nullable T find(Class<T> kind, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (kind.isInstance(cause)) {
                return kind.cast(cause);
            }
        }
        return null;
    }
}
