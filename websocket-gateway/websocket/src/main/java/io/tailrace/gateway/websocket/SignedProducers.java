// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.session.ClientFrame;
import java.security.MessageDigest;
import java.util.Optional;

/**
 * Ties the producer id of a publish session to the holder of a token. Ids are easy to guess, and whoever writes with
 * another's id makes the log drop that producer's next records as duplicates. Clients with a password could do so with
 * Kafka's protocol too, so their ids stay plain.
 *
 * <p>Nodes before 0.6.0 read the text with {@link Long#parseLong}, and a session can move to one during an upgrade. So
 * the signature consists of leading zeros, which that method accepts in any script: each takes its script from three bits.
 */
final class SignedProducers {
    private static final String ZEROS = "\u0966\u09e6\u0a66\u0ae6\u0b66\u0be6\u0c66\u0ce6";
    private static final int LENGTH = 20;

    private SignedProducers() {}

    /** Returns the text that the client presents to resume its session at another node. */
    static String text(long producerId, Visitor visitor) {
        return signature(producerId, visitor).orElse("") + producerId;
    }

    /** Returns false if the session names a producer without the proof that it was given to this client. */
    static boolean verify(ClientFrame.Session named, Visitor visitor) {
        return named.producerId() < 0
                || signature(named.producerId(), visitor)
                        .filter(it -> it.isEmpty()
                                || MessageDigest.isEqual(
                                        (it + named.producerId()).getBytes(UTF_8),
                                        named.producerText().getBytes(UTF_8)))
                        .isPresent();
    }

    /** Returns an empty text if the client needs no signature, and nothing if its token's issuer has no password any more. */
    private static Optional<String> signature(long producerId, Visitor visitor) {
        if (visitor.token().isEmpty() || !visitor.access().requiresLogin()) {
            return Optional.of("");
        }
        byte[] claim = ("producer\n" + producerId + "\n" + visitor.identity()).getBytes(UTF_8);
        return visitor.access()
                .signDurably(visitor.token().get().maker(), claim)
                .map(mac -> {
                    StringBuilder zeros = new StringBuilder();
                    for (int i = 0; i < LENGTH; i++) {
                        zeros.append(ZEROS.charAt(mac[i] & 7));
                    }
                    return zeros.toString();
                });
    }
}
