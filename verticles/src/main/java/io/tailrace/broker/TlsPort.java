// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.netty.handler.ssl.ClientAuth;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.tls.TlsSettings;
import io.tailrace.broker.tls.TrialHandshake;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.protocol.tls.TlsStores;
import java.util.Optional;

/** A port that encrypts, with its configuration at one moment. Two values are equal while that does not change. */
sealed interface TlsPort {

    /** Returns the stores as the configuration has loaded them. */
    TlsStores configured();

    ClientAuth clientAuth();

    /** Returns why a handshake with these stores fails. It blocks. */
    Optional<String> trial(TlsStores stores);

    /**
     * Uses this configuration and these stores for new connections. It blocks.
     *
     * @throws IllegalStateException if they are unusable; nothing changes then
     */
    void use(TlsStores stores);

    /** A Kafka listener or an HTTP port. */
    record ForClients(TlsContext context, TlsSettings settings, TlsStores configured) implements TlsPort {

        @Override
        public ClientAuth clientAuth() {
            return settings.clientAuth();
        }

        @Override
        public Optional<String> trial(TlsStores stores) {
            return TrialHandshake.failure(settings.with(stores))
                    .map(it -> stores.identity().source() + ": " + it);
        }

        @Override
        public void use(TlsStores stores) {
            context.renew(settings.with(stores));
        }
    }

    /** The cluster ports. */
    record ForNodes(NodeTls tls, TlsStores configured) implements TlsPort {

        /** A node that knows the cluster's secret needs no entry in the trust store. */
        @Override
        public ClientAuth clientAuth() {
            return ClientAuth.OPTIONAL;
        }

        /** {@link NodeTls} itself tries all stores before it uses them. */
        @Override
        public Optional<String> trial(TlsStores stores) {
            return Optional.empty();
        }

        @Override
        public void use(TlsStores stores) {
            tls.renew(stores);
        }
    }
}
