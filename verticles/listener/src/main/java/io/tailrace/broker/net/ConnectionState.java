// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.LongPoll;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.protocol.RequestHead;
import io.vertx.core.Context;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** What is known about the client of one connection. One event loop. */
final class ConnectionState {

    private static final AtomicLong IDS = new AtomicLong();
    private static final String UNKNOWN = "unknown";

    private final long id = IDS.incrementAndGet();
    private final ConnectionAuthenticator authenticator;
    private final InetSocketAddress remote;
    private final InetSocketAddress dialled;
    private String softwareName = UNKNOWN;
    private String softwareVersion = UNKNOWN;

    ConnectionState(ConnectionAuthenticator authenticator, InetSocketAddress remote, InetSocketAddress dialled) {
        this.authenticator = authenticator;
        this.remote = remote;
        this.dialled = dialled;
    }

    long id() {
        return id;
    }

    InetSocketAddress remote() {
        return remote;
    }

    ConnectionAuthenticator authenticator() {
        return authenticator;
    }

    boolean authenticated() {
        return authenticator.authenticated();
    }

    /** Whether the next frame is a token of SASL without a request around it. */
    boolean awaitsBareToken() {
        return authenticator.awaitsBareToken();
    }

    /** Why a request to {@code api} is not taken in the present state, if it is not. */
    Optional<String> objection(ApiKeys api) {
        if (isSasl(api) || (api == ApiKeys.API_VERSIONS && !authenticated())) {
            return Optional.empty();
        }
        if (!authenticated()) {
            return Optional.of(api + " before authentication");
        }
        return authenticator.hasExpired()
                ? Optional.of(api + " after the login had ended, and no new one")
                : Optional.empty();
    }

    static boolean isSasl(ApiKeys api) {
        return api == ApiKeys.SASL_HANDSHAKE || api == ApiKeys.SASL_AUTHENTICATE;
    }

    /** Remembers what the client calls itself (KIP-511). */
    void remember(ApiVersionsRequestData request) {
        if (!request.clientSoftwareName().isEmpty()) {
            softwareName = request.clientSoftwareName();
            softwareVersion = request.clientSoftwareVersion();
        }
    }

    RequestContext contextOf(RequestHead head, String listener, long receivedMs, Context context) {
        return new RequestContext(
                id,
                listener,
                authenticator.principal(),
                head.version(),
                head.correlationId(),
                head.clientId(),
                softwareName,
                softwareVersion,
                remote,
                dialled,
                receivedMs,
                context,
                new LongPoll());
    }
}
