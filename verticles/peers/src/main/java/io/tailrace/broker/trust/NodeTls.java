// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.tailrace.protocol.tls.TlsStores;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.SSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.nio.channels.ClosedChannelException;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for connections between nodes, and the certificates that count as those of a node. Both sides of a connection
 * present a certificate.
 */
public final class NodeTls {

    /** Determines whether connections between nodes use TLS. */
    public enum Mode {
        /** Plaintext only, as in releases without TLS. */
        OFF,
        /** TLS with nodes that support it, and plaintext with the others. */
        AUTO,
        /** TLS only. Nodes that do not support it are refused. */
        REQUIRED
    }

    /** How long a peer may take to prove that it is a node. */
    public static final long HANDSHAKE_TIMEOUT_MS = 10_000;

    static final Set<String> PROTOCOLS = Set.of("TLSv1.3");

    /** The ciphers of TLS 1.3, the fastest first. */
    private static final List<String> CIPHERS =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private final Mode mode;
    private final ClientSSLOptions client;
    private final ServerSSLOptions server;
    private final @Nullable Identity identity;
    private final @Nullable SSLContext engines;

    /** The keys and trust that handshakes use; their content may change. */
    private record Identity(KeyProof proof, RenewableKeys keys, KnownNodes trusted) {}

    private NodeTls(Mode mode, ClientSSLOptions client, ServerSSLOptions server, @Nullable Identity identity) {
        this.mode = mode;
        this.identity = identity;
        this.engines = identity == null ? null : context(identity.keys(), identity.trusted());
        this.client = client;
        this.server = server;
    }

    private static void prepare(SSLOptions options, X509ExtendedKeyManager keys, X509ExtendedTrustManager trusted) {
        options.setKeyCertOptions(KeyCertOptions.wrap(keys))
                .setTrustOptions(TrustOptions.wrap(trusted))
                .setEnabledSecureTransportProtocols(PROTOCOLS);
        CIPHERS.forEach(options::addEnabledCipherSuite);
    }

    /** Returns settings with a newly generated certificate, which is tested by a handshake. */
    public static NodeTls of(String secret, Mode mode) {
        return of(secret, mode, new TlsStores(Optional.empty(), Optional.empty()));
    }

    /**
     * Returns settings that also use the operator's certificates.
     *
     * @param own its key replaces the generated one, and its trust store is used in addition to the secret
     * @throws IllegalStateException if the node would not trust its own certificate
     */
    public static NodeTls of(String secret, Mode mode, TlsStores own) {
        return of(new KeyProof(secret), mode, own);
    }

    private static NodeTls of(KeyProof proof, Mode mode, TlsStores own) {
        ClientSSLOptions client = new ClientSSLOptions().setHostnameVerificationAlgorithm("");
        ServerSSLOptions server = new ServerSSLOptions().setClientAuth(ClientAuth.REQUIRED);
        Identity identity = null;
        if (mode != Mode.OFF) {
            RenewableKeys keys = new RenewableKeys(shown(own).orElseGet(() -> new OwnKey(NodeCertificate.make(proof))));
            KnownNodes trusted = new KnownNodes(proof, vouched(own));
            prepare(client, keys, trusted);
            prepare(server, keys, trusted);
            identity = new Identity(proof, keys, trusted);
        }
        NodeTls made = new NodeTls(mode, client, server, identity);
        if (made.isOn()) {
            TlsWarmUp.play(made.engine(true), made.engine(false));
        }
        return made;
    }

    private static Optional<X509ExtendedKeyManager> shown(TlsStores own) {
        return own.keys().map(factory -> first(X509ExtendedKeyManager.class, factory.getKeyManagers()));
    }

    private static Optional<X509TrustManager> vouched(TlsStores own) {
        return own.trusted().map(factory -> first(X509TrustManager.class, factory.getTrustManagers()));
    }

    /**
     * Presents and trusts these certificates in future handshakes. Open connections stay. Thread-safe; blocks for a few
     * milliseconds.
     *
     * @throws IllegalStateException if the node would not trust its own certificate; the old settings then stay
     */
    public void renew(TlsStores own) {
        Identity changing = identity;
        if (changing == null) {
            return;
        }
        of(changing.proof(), mode, own);
        shown(own).ifPresent(changing.keys()::become);
        changing.trusted().vouch(vouched(own));
    }

    private static <T> T first(Class<T> type, Object[] managers) {
        return Arrays.stream(managers)
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("this JVM has no " + type.getSimpleName()));
    }

    private static SSLContext context(X509ExtendedKeyManager keys, X509ExtendedTrustManager trusted) {
        try {
            SSLContext made = SSLContext.getInstance("TLS");
            made.init(new KeyManager[] {keys}, new TrustManager[] {trusted}, null);
            return made;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
    }

    public boolean isOn() {
        return mode != Mode.OFF;
    }

    public boolean isRequired() {
        return mode == Mode.REQUIRED;
    }

    /** Returns the options for outgoing connections. */
    public ClientSSLOptions client() {
        return client;
    }

    /** Returns the options for incoming connections. */
    public ServerSSLOptions server() {
        return server;
    }

    /** Returns true if the peer disconnected during the handshake, as a node does when it stops or times out. */
    public static boolean isHangUp(Throwable failure) {
        for (Throwable it = failure; it != null; it = it.getCause()) {
            if (it instanceof ClosedChannelException
                    || String.valueOf(it.getMessage()).contains("user_canceled")) {
                return true;
            }
        }
        return false;
    }

    /** Creates an engine for a connection outside Vert.x. TLS must be on. */
    public SSLEngine engine(boolean dials) {
        SSLContext context = engines;
        if (context == null) {
            throw new IllegalStateException("nothing is encrypted between nodes");
        }
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(dials);
        engine.setNeedClientAuth(true);
        engine.setEnabledProtocols(PROTOCOLS.toArray(String[]::new));
        return engine;
    }
}
