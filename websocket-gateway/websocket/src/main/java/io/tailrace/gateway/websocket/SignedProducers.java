// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.session.ClientFrame;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Ties the producer id of a publish session to the holder of a token, be it the cluster's or a provider's. Ids are easy to guess, and whoever writes with
 * another's id makes the log drop that producer's next records as duplicates. Clients with a password could do so with
 * Kafka's protocol too, so their ids stay plain.
 *
 * <p>Nodes read the text with {@link Long#parseLong}. So the signature consists of leading zeros, which that method accepts
 * in any script: each takes its script from three bits. A session can move to a node of 0.8.0, which verifies only this form.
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
        if (named.producerId() < 0 || !needsSignature(visitor)) {
            return true;
        }
        byte[] claim = claim(named.producerId(), visitor);
        Predicate<byte[]> isRight = mac -> MessageDigest.isEqual(
                (zeros(mac) + named.producerId()).getBytes(UTF_8),
                named.producerText().getBytes(UTF_8));
        return visitor.access()
                        .signDurably(issuer(visitor), claim)
                        .filter(isRight)
                        .isPresent()
                || visitor.access().matchesAcceptedSecret(issuer(visitor), claim, isRight);
    }

    /** Returns a new text for a producer that was signed with the accepted secret, which will soon be removed. */
    static Optional<String> renew(ClientFrame.Session named, Visitor visitor) {
        if (named.producerId() < 0) {
            return Optional.empty();
        }
        return signature(named.producerId(), visitor)
                .map(it -> it + named.producerId())
                .filter(it -> verify(named, visitor) && !it.equals(named.producerText()));
    }

    /** Returns nothing if the client needs no signature, or if its token's issuer has no password any more. */
    private static Optional<String> signature(long producerId, Visitor visitor) {
        return needsSignature(visitor)
                ? visitor.access()
                        .signDurably(issuer(visitor), claim(producerId, visitor))
                        .map(SignedProducers::zeros)
                : Optional.empty();
    }

    private static boolean needsSignature(Visitor visitor) {
        return visitor.token().isPresent()
                ? visitor.access().requiresLogin()
                : visitor.caller().isEndUser();
    }

    /** Returns nothing for the holder of a provider's token. */
    private static Optional<String> issuer(Visitor visitor) {
        return visitor.token().map(Token::maker);
    }

    private static byte[] claim(long producerId, Visitor visitor) {
        return ("producer\n" + producerId + "\n" + visitor.identity()).getBytes(UTF_8);
    }

    private static String zeros(byte[] mac) {
        StringBuilder zeros = new StringBuilder();
        for (int i = 0; i < LENGTH; i++) {
            zeros.append(ZEROS.charAt(mac[i] & 7));
        }
        return zeros.toString();
    }
}
