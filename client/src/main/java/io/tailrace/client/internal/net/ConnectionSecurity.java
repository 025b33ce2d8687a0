// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetClientOptions;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@code ClientSecurity} that connections use.
 *
 * @param encryption null without TLS
 * @param tokens null unless the mechanism is OAUTHBEARER
 */
public record ConnectionSecurity(
        @Nullable Encryption encryption, Optional<Credentials> login, @Nullable Tokens tokens) {

    /** The SASL mechanism, and the user and password for it. */
    public record Credentials(String mechanism, String user, String password) {

        /** Returns the mechanism and the user, but not the password. */
        @Override
        public String toString() {
            return "Credentials[" + mechanism + ", " + user + "]";
        }
    }

    public static final String OAUTHBEARER = "OAUTHBEARER";

    Future<String> token(VertxInternals vertx, Context own) {
        return tokens == null
                ? Future.failedFuture(
                        new IllegalArgumentException("OAUTHBEARER needs tokens: ClientSecurity.withTokens"))
                : tokens.next(vertx, own);
    }

    void encrypt(NetClientOptions options) {
        if (encryption != null) {
            encryption.apply(options);
        }
    }

    void encrypt(HttpClientOptions options) {
        if (encryption != null) {
            encryption.apply(options);
        }
    }

    boolean isEncrypted() {
        return encryption != null;
    }
}
