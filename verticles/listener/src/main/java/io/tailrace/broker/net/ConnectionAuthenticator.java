// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the client of one connection. Only the event loop of that connection uses it.
 *
 * <p>Until {@link #authenticated()} holds, the listener takes only ApiVersions and the two SASL APIs, one request at a time, in small frames.
 */
public interface ConnectionAuthenticator {

    /** Whether the principal is known. */
    boolean authenticated();

    /** {@link KafkaPrincipal#ANONYMOUS} until known. */
    KafkaPrincipal principal();

    /** Whether the login has ended: only another one is taken then (KIP-368). */
    default boolean hasExpired() {
        return false;
    }

    /**
     * Whether the next frame has no header and no fields, but is the next token of SASL as it is: so it goes after SaslHandshake version 0,
     * from clients older than KIP-152. It comes to {@link #handle} as a SaslAuthenticate.
     */
    default boolean awaitsBareToken() {
        return false;
    }

    /** Answers SaslHandshake and SaslAuthenticate, which do not go to a registered handler. */
    Future<? extends ApiMessage> handle(RequestContext context, ApiMessage request);

    /** Makes the authenticator of a new connection. */
    @FunctionalInterface
    interface Factory {

        /** @param session of TLS, null on a plain socket */
        ConnectionAuthenticator open(InetSocketAddress remote, @Nullable SSLSession session);

        /** Admits every client without a login. */
        static Factory anonymous() {
            return (remote, session) -> Anonymous.EVERYBODY;
        }
    }
}
