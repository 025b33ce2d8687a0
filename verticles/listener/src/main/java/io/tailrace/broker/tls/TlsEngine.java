// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

/** The values of {@code ssl.engine}. */
public enum TlsEngine {
    /** BoringSSL where it can replace the JVM's TLS, and the JVM's TLS elsewhere. */
    AUTO,
    /** BoringSSL. Settings that it cannot follow are an error. */
    NATIVE,
    JVM
}
