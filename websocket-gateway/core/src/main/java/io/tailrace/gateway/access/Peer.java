// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The identity that a connection has by its TLS handshake. No password or token changes it. */
public record Peer(KafkaPrincipal principal, Basis certificate) {

    public static final Peer ANONYMOUS = new Peer(KafkaPrincipal.ANONYMOUS, Basis.NONE);
}
