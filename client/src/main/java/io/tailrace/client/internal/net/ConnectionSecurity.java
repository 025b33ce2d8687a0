// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.internal.runtime.ClientTrouble;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetClientOptions;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@code ClientSecurity} that connections use.
 *
 * @param encryption null without TLS
 * @param tokens supplies the tokens of OAUTHBEARER, or the passwords of another mechanism; null for a fixed password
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
                : tokens.next(vertx, own).onFailure(ClientTrouble::mark);
    }

    boolean hasSuppliedPasswords() {
        return tokens != null
                && login.filter(it -> !it.mechanism().equals(OAUTHBEARER)).isPresent();
    }

    /** Returns the login with the current password. */
    Future<Credentials> current(Credentials fixed, VertxInternals vertx, Context own) {
        if (!hasSuppliedPasswords()) {
            return Future.succeededFuture(fixed);
        }
        return token(vertx, own)
                .map(password -> new Credentials(
                        fixed.mechanism(), fixed.user(), Objects.requireNonNull(password, "the password is null")))
                .recover(failure -> Future.failedFuture(
                        new SaslAuthenticationException("the supplier of passwords has failed: " + failure, failure)));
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
