// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.vertx.core.Vertx;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The TLS settings of a listener.
 *
 * @param trusted the trusted certificates; absent for the JVM's defaults
 * @param protocols versions of TLS
 * @param cipherSuites empty for what the JVM offers
 */
public record ServerTls(
        KeyCertOptions keys,
        Optional<TrustOptions> trusted,
        ClientAuth clientAuth,
        Set<String> protocols,
        Set<String> cipherSuites) {

    /** Returns these settings in the form that updates a running Vert.x server. */
    public ServerSSLOptions toOptions() {
        ServerSSLOptions options = new ServerSSLOptions().setClientAuth(clientAuth);
        options.setKeyCertOptions(keys).setEnabledSecureTransportProtocols(protocols);
        trusted.ifPresent(options::setTrustOptions);
        cipherSuites.forEach(options::addEnabledCipherSuite);
        return options;
    }

    /** Returns a factory of handlers, for connections on which TLS begins after other bytes or at another node. */
    Supplier<SslHandler> handlers(Vertx vertx) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                keys.getKeyManagerFactory(vertx).getKeyManagers(),
                trusted.isPresent()
                        ? trusted.get().getTrustManagerFactory(vertx).getTrustManagers()
                        : null,
                null);
        SslContext netty = new JdkSslContext(
                context,
                false,
                cipherSuites.isEmpty() ? List.of(context.createSSLEngine().getEnabledCipherSuites()) : cipherSuites,
                SupportedCipherSuiteFilter.INSTANCE,
                null,
                switch (clientAuth) {
                    case REQUIRED -> io.netty.handler.ssl.ClientAuth.REQUIRE;
                    case REQUEST -> io.netty.handler.ssl.ClientAuth.OPTIONAL;
                    case NONE -> io.netty.handler.ssl.ClientAuth.NONE;
                },
                protocols.stream()
                        .filter(List.of(context.getSupportedSSLParameters().getProtocols())::contains)
                        .toArray(String[]::new),
                false);
        return () -> netty.newHandler(ByteBufAllocator.DEFAULT);
    }

    void applyTo(NetServerOptions options) {
        options.setSsl(true)
                .setKeyCertOptions(keys)
                .setClientAuth(clientAuth)
                .setEnabledSecureTransportProtocols(protocols);
        trusted.ifPresent(options::setTrustOptions);
        cipherSuites.forEach(options::addEnabledCipherSuite);
    }
}
