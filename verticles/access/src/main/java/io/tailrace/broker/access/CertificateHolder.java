// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.net.ConnectionAuthenticator;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** A client that is identified by its certificate from the TLS handshake, or anonymous without one. */
record CertificateHolder(KafkaPrincipal principal) implements ConnectionAuthenticator {

    /** @param names maps distinguished names to principals, by {@code ssl.principal.mapping.rules} */
    static CertificateHolder of(SSLSession session, SslPrincipalMapper names) {
        try {
            String name = names.getName(session.getPeerPrincipal().getName());
            return new CertificateHolder(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name));
        } catch (SSLPeerUnverifiedException without) {
            return new CertificateHolder(KafkaPrincipal.ANONYMOUS);
        } catch (IOException unmapped) {
            throw new UncheckedIOException("no rule of ssl.principal.mapping.rules matches the certificate", unmapped);
        }
    }

    @Override
    public boolean authenticated() {
        return true;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ApiMessage request) {
        return Future.failedFuture(new IllegalSaslStateException("this listener does not use SASL"));
    }
}
