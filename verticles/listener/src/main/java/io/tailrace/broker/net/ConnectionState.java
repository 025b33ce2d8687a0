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

/** The identity and authentication state of one connection's client. Only its event loop uses it. */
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

    /** Returns true if the next frame is a raw SASL token. */
    boolean awaitsBareToken() {
        return authenticator.awaitsBareToken();
    }

    /**
     * Returns the reason why {@code api} is not allowed in the current authentication state, or empty if it is allowed.
     */
    Optional<String> rejectionReason(ApiKeys api) {
        if (isSasl(api) || (api == ApiKeys.API_VERSIONS && !authenticated())) {
            return Optional.empty();
        }
        if (!authenticated()) {
            return Optional.of(api + " before authentication");
        }
        return authenticator.hasExpired()
                ? Optional.of(api + " after the session expired without re-authentication")
                : Optional.empty();
    }

    static boolean isSasl(ApiKeys api) {
        return api == ApiKeys.SASL_HANDSHAKE || api == ApiKeys.SASL_AUTHENTICATE;
    }

    /** Stores the client's software name and version (KIP-511). */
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
