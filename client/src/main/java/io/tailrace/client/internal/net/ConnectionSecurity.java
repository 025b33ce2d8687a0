// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.ClientSecurity;
import io.tailrace.client.ClientSecurity.Login;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetClientOptions;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link ClientSecurity} that connections use.
 *
 * @param encryption null without TLS
 * @param tokens null unless the mechanism is OAUTHBEARER
 */
public record ConnectionSecurity(@Nullable Encryption encryption, Optional<Login> login, @Nullable Tokens tokens) {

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
