// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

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

    /** Time to try the other brokers, and for a name that has only just been registered. */
    private static final long DOUBT_MS = 4_000;

    /** How long the failure is reported to callers; later ones cause a new attempt. */
    private static final long VERDICT_MS = 2_000;

    private boolean isMade;
    private @Nullable KafkaException suspicion;

    /** The broker that the suspicion comes from. */
    private String suspect = "";

    private long sinceMs;
    private long toldMs;

    /** A broker has answered more than what it speaks. */
    void made() {
        isMade = true;
        suspicion = null;
    }

    /** A connection could not be made, or ended before it was of any use. */
    void failed(String broker, Throwable failure, long nowMs) {
        if (isMade) {
            return;
        }
        if (find(SocketException.class, failure) != null) {
            // Refused, no way there, or no answer to a connection: the broker may be starting, and what came before was
            // its end.
            if (broker.equals(suspect)) {
                suspicion = null;
            }
            return;
        }
        if (suspicion == null) {
            sinceMs = nowMs;
            toldMs = -1;
        }
        suspect = broker;
        suspicion = explain(broker, failure);
    }

    /** What is wrong with the settings; null if nothing seems to be, or it is too early to say. */
    @Nullable
    KafkaException verdict(long nowMs) {
        if (suspicion == null || nowMs < sinceMs + DOUBT_MS) {
            return null;
        }
        if (toldMs < 0) {
            toldMs = nowMs;
        } else if (nowMs > toldMs + VERDICT_MS) {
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
            return new ConfigException("there is no host of the name in " + broker);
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
