// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.internal.net.ConnectionSecurity.Credentials;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.NoSuchAlgorithmException;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** Logs in to a broker by SASL (KIP-43, KIP-152): PLAIN, OAUTHBEARER, or SCRAM with the client side of kafka-clients. */
final class SaslLogin {

    private static final String PLAIN = "PLAIN";
    private static final int HANDSHAKE_VERSION = 1;
    private static final int AUTHENTICATE_VERSION = 2;

    private final Vertx vertx;
    private final Connection connection;
    private final Credentials login;
    private final Supplier<Future<String>> token;

    /** The session lifetime that the broker has granted, or 0 for no limit. */
    private long lifetimeMs;

    /** @param token supplies the token for OAUTHBEARER */
    SaslLogin(Vertx vertx, Connection connection, Credentials login, Supplier<Future<String>> token) {
        this.vertx = vertx;
        this.token = token;
        this.connection = connection;
        this.login = login;
    }

    /**
     * Logs in, or fails with the broker's error.
     *
     * @return the session lifetime in milliseconds, or 0 for no limit
     */
    Future<Long> run() {
        if (!login.mechanism().equals(PLAIN)
                && !login.mechanism().equals(ConnectionSecurity.OAUTHBEARER)
                && !ScramMechanism.isScram(login.mechanism())) {
            return Future.failedFuture(
                    new UnsupportedSaslMechanismException(login.mechanism() + " is not supported by this client"));
        }
        return connection
                .<SaslHandshakeResponseData>ask(
                        new SaslHandshakeRequestData().setMechanism(login.mechanism()), HANDSHAKE_VERSION)
                .compose(response -> {
                    Errors error = Errors.forCode(response.errorCode());
                    if (error != Errors.NONE) {
                        return Future.failedFuture(error.exception(
                                response.mechanisms().isEmpty()
                                        ? "this port of the broker takes no login; remove the " + login.mechanism()
                                                + " login, or use a port with SASL"
                                        : "the broker accepts " + response.mechanisms() + ", not "
                                                + login.mechanism()));
                    }
                    return switch (login.mechanism()) {
                        case PLAIN -> plain();
                        case ConnectionSecurity.OAUTHBEARER -> token.get().compose(this::bearer);
                        default -> scram();
                    };
                })
                .map(known -> lifetimeMs);
    }

    /**
     * Sends a token (RFC 7628). A broker that rejects it may first send the reason, which the client must acknowledge.
     */
    private Future<Void> bearer(String mine) {
        return authenticate(("n,,\1auth=Bearer " + mine + "\1\1").getBytes(UTF_8))
                .compose(response -> response.length == 0
                        ? Future.succeededFuture()
                        : authenticate(new byte[] {1})
                                .compose(refused -> Future.failedFuture(
                                        new SaslAuthenticationException(new String(response, UTF_8)))));
    }

    private Future<Void> plain() {
        return authenticate(("\0" + login.user() + "\0" + login.password()).getBytes(UTF_8))
                .mapEmpty();
    }

    private Future<Void> scram() {
        SaslClient client;
        try {
            client = new ScramSaslClient(ScramMechanism.forMechanismName(login.mechanism()), this::answerCallbacks);
        } catch (NoSuchAlgorithmException missing) {
            return Future.failedFuture(missing);
        }
        return step(client, new byte[0]);
    }

    /** Runs one SCRAM step on a worker thread, because hashing the password takes milliseconds. */
    private Future<Void> step(SaslClient client, byte[] challenge) {
        return vertx.executeBlocking(() -> client.evaluateChallenge(challenge), false)
                .compose(token -> client.isComplete()
                        ? Future.succeededFuture()
                        : authenticate(token).compose(response -> step(client, response)));
    }

    private void answerCallbacks(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback it) {
                it.setName(login.user());
            } else if (callback instanceof PasswordCallback it) {
                it.setPassword(login.password().toCharArray());
            }
            // Other callbacks are for extensions, which only delegation tokens need.
        }
    }

    private Future<byte[]> authenticate(byte[] token) {
        return connection
                .<SaslAuthenticateResponseData>ask(
                        new SaslAuthenticateRequestData().setAuthBytes(token), AUTHENTICATE_VERSION)
                .compose(response -> {
                    lifetimeMs = response.sessionLifetimeMs();
                    return response.errorCode() == Errors.NONE.code()
                            ? Future.succeededFuture(response.authBytes())
                            : Future.failedFuture(
                                    Errors.forCode(response.errorCode()).exception(response.errorMessage()));
                });
    }
}
