// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.net.SSLEngineOptions;
import io.vertx.core.spi.tls.SslContextFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS handlers of a port from its current settings. New settings get a new context of Netty, perhaps with the other engine.
 * Open connections continue, but no session that began with other settings can be resumed.
 *
 * <p>Thread-safe.
 */
public final class TlsContext extends SslContext {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);

    /** A session resumes only in a context with the same id, and Netty's ids differ. Here the ticket keys separate the ports. */
    private static final byte[] SHARED_SESSIONS = "tailrace".getBytes(StandardCharsets.US_ASCII);

    /** The end of a connection that a context serves. */
    public enum Role {
        SERVER,
        /** A server that offers HTTP/2 and HTTP/1.1. */
        HTTP_SERVER,
        /** A node that connects to another. It verifies no host name, and resumes no session. */
        NODE_CLIENT
    }

    private final String name;
    private final Role role;
    private volatile TlsSettings settings;
    private volatile @Nullable EngineContext current;
    private volatile @Nullable FailedHandshakes failures;
    private String logged = "";

    /** Guards the secrets, and the change of context and settings. Unlike this object's monitor, it is held only briefly. */
    private final Object ticketLock = new Object();

    private List<ByteBuffer> ticketSecrets = List.of();

    /**
     * Creates a context that must be {@linkplain #load loaded} before its first use.
     *
     * @param name the port's name for messages, such as "listener SSL"
     */
    public TlsContext(String name, Role role, TlsSettings settings) {
        this.name = name;
        this.role = role;
        this.settings = settings;
    }

    /**
     * Prepares the engine. It blocks.
     *
     * @throws IllegalStateException if no allowed engine can follow the settings
     */
    public synchronized TlsContext load() {
        if (current == null) {
            use(settings);
        }
        return this;
    }

    /** Logs the engine, unless the last call has logged the same. */
    public synchronized TlsContext logEngine() {
        EngineContext engine = loaded();
        if (!logged.equals(engine.description())) {
            logged = engine.description();
            // The library is shipped only for Linux.
            if (engine.lacksLibrary() && "Linux".equals(System.getProperty("os.name"))) {
                LOG.warn("{} encrypts with {}", name, logged);
            } else {
                LOG.info("{} encrypts with {}", name, logged);
            }
        }
        return this;
    }

    /** Reports the failed handshakes of later connections. */
    public TlsContext reportTo(FailedHandshakes failures) {
        this.failures = failures;
        return this;
    }

    /**
     * Uses these settings for new connections. It blocks if they differ from the current ones.
     *
     * @throws IllegalStateException if no allowed engine can follow them; nothing changes then
     */
    public synchronized void renew(TlsSettings next) {
        if (next.equals(settings)) {
            return;
        }
        use(next);
        if (!logged.isEmpty()) {
            logEngine();
        }
    }

    private void use(TlsSettings next) {
        try {
            EngineContext engine = EngineContext.create(role, next);
            synchronized (ticketLock) {
                setTicketKeys(engine, next);
                current = engine;
                settings = next;
            }
        } catch (SSLException | GeneralSecurityException e) {
            throw new IllegalStateException(name + " cannot encrypt: " + e.getMessage(), e);
        }
    }

    /**
     * Derives the {@linkplain TicketKeys keys of session tickets} from these secrets, also after a renewal. It does not block.
     *
     * <p>A port keeps its own keys while it asks for clients' certificates, because its tickets then prove an identity. So
     * does the JVM's TLS, which takes no keys.
     *
     * @param secrets at least one. The first encrypts new tickets, and all decrypt
     */
    public void shareTickets(List<ByteBuffer> secrets) {
        synchronized (ticketLock) {
            ticketSecrets = List.copyOf(secrets);
            if (current != null) {
                setTicketKeys(current, settings);
            }
        }
    }

    private void setTicketKeys(EngineContext engine, TlsSettings used) {
        if (!ticketSecrets.isEmpty()
                && used.clientAuth() == ClientAuth.NONE
                && engine.netty().sessionContext() instanceof OpenSslServerSessionContext sessions) {
            if (!sessions.setSessionIdContext(SHARED_SESSIONS)) {
                throw new IllegalStateException(name + " cannot share its TLS sessions");
            }
            sessions.setTicketKeys(TicketKeys.derive(ticketSecrets, name, used));
        }
    }

    EngineContext loaded() {
        return Objects.requireNonNull(current, "the TLS context is not loaded");
    }

    public TlsSettings settings() {
        return settings;
    }

    /** Returns options with which Vert.x takes its handlers from this context, and ignores its own keys, versions and cipher suites. */
    public SSLEngineOptions toEngineOptions() {
        return new SSLEngineOptions() {
            @Override
            public SSLEngineOptions copy() {
                return this;
            }

            @Override
            public SslContextFactory sslContextFactory() {
                return () -> TlsContext.this;
            }
        };
    }

    /** Returns the message of a failed handshake. BoringSSL's engine hides a rejected certificate behind a general one. */
    public static String describe(Throwable failure) {
        for (Throwable it = failure; it != null; it = it.getCause()) {
            if (it instanceof CertificateException) {
                return String.valueOf(it.getMessage());
            }
        }
        // Netty's message for bytes that are not TLS lists them all, and they may hold a password.
        return String.valueOf(failure.getMessage()).replaceFirst("(?s)(not an SSL/TLS record).*", "$1");
    }

    @Override
    public boolean isClient() {
        return role == Role.NODE_CLIENT;
    }

    @Override
    public List<String> cipherSuites() {
        return loaded().netty().cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // Netty deprecates this type, but subclasses must still implement the method.
    public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return loaded().netty().applicationProtocolNegotiator();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return loaded().netty().sessionContext();
    }

    /** Creates an engine, which the caller must release. Unlike a handler, it does not verify the certificate of a resumed session again. */
    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return loaded().netty().newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String peerHost, int peerPort) {
        return newEngine(allocator);
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls) {
        return watch(loaded().netty().newHandler(allocator), null);
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls, Executor tasks) {
        return watch(loaded().netty().newHandler(allocator, tasks), null);
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, String peerHost, int peerPort, boolean startTls) {
        return watch(loaded().netty().newHandler(allocator), peerHost);
    }

    @Override
    protected SslHandler newHandler(
            ByteBufAllocator allocator, String peerHost, int peerPort, boolean startTls, Executor tasks) {
        return watch(loaded().netty().newHandler(allocator, tasks), peerHost);
    }

    private SslHandler watch(SslHandler handler, @Nullable String peerHost) {
        FailedHandshakes report = failures;
        if (report != null) {
            Object unused = handler.handshakeFuture().addListener(done -> {
                if (!done.isSuccess()) {
                    report.add(peerHost, done.cause());
                }
            });
        }
        return handler;
    }
}
