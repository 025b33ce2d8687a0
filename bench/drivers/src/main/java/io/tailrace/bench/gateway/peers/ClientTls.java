// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.ReferenceCountUtil;
import io.tailrace.bench.local.LocalCertificate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509TrustManager;

/** The TLS of one {@link ClientSocket}. By default it resumes no session, like a browser that meets a new server. */
final class ClientTls {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /**
     * What the connections to one server share. They all run on one thread.
     *
     * @param page the page whose session they resume, if any
     */
    record Shared(
            SslContext context, ByteBuffer incoming, ByteBuffer outgoing, AtomicLong fullHandshakes, OptionalInt page) {
        private static final int BUFFER_BYTES = 128 * 1024;

        /** Uses BoringSSL if it loads. With the JVM's TLS, the load would be slower than the servers. */
        static Shared trusting(LocalCertificate certificate) throws SSLException {
            AtomicLong fullHandshakes = new AtomicLong();
            X509TrustManager trusted = (X509TrustManager) certificate.trusted().getTrustManagers()[0];
            SslContext context = SslContextBuilder.forClient()
                    .trustManager(new CountingTrust(trusted, fullHandshakes))
                    .endpointIdentificationAlgorithm(null)
                    .protocols("TLSv1.3")
                    .build();
            return new Shared(
                    context,
                    ByteBuffer.allocateDirect(BUFFER_BYTES),
                    ByteBuffer.allocateDirect(BUFFER_BYTES),
                    fullHandshakes,
                    OptionalInt.empty());
        }

        Shared forPage(int id) {
            return new Shared(context, incoming, outgoing, fullHandshakes, OptionalInt.of(id));
        }

        /** The context finds a session by the server's host and port, so each page pretends a port of its own. */
        private SSLEngine newEngine() {
            return page.isEmpty()
                    ? context.newEngine(ByteBufAllocator.DEFAULT)
                    : context.newEngine(ByteBufAllocator.DEFAULT, "localhost", page.getAsInt() + 1);
        }
    }

    /** Counts the full handshakes, because only they present a certificate. */
    private record CountingTrust(X509TrustManager trusted, AtomicLong count) implements X509TrustManager {

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            count.incrementAndGet();
            trusted.checkServerTrusted(chain, authType);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            trusted.checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return trusted.getAcceptedIssuers();
        }
    }

    private final Shared shared;
    private final SocketChannel channel;
    private final SSLEngine engine;

    /** The first request, which waits for the end of the handshake. */
    private ByteBuffer unsent = NOTHING;

    private ByteBuffer incompleteRecord = NOTHING;

    ClientTls(Shared shared, SocketChannel channel) throws SSLException {
        this.shared = shared;
        this.channel = channel;
        engine = shared.newEngine();
        engine.beginHandshake();
    }

    /** Sends the bytes. Call it only once before the server has responded. */
    void write(ByteBuffer plain) throws IOException {
        unsent = plain;
        flush();
    }

    /** Appends the received plaintext to a buffer. Returns false if the server has closed the connection. */
    boolean read(ByteBuffer plain) throws IOException {
        ByteBuffer in = shared.incoming().clear().put(incompleteRecord);
        if (channel.read(in) < 0) {
            return false;
        }
        in.flip();
        Status status;
        do {
            status = engine.unwrap(in, plain).getStatus();
            if (status == Status.BUFFER_OVERFLOW) {
                throw new IOException("a frame has more than " + plain.position() + " bytes");
            }
            if (status == Status.CLOSED) {
                return false;
            }
            flush();
        } while (status == Status.OK && (in.hasRemaining() || unsent.hasRemaining()));
        incompleteRecord =
                in.hasRemaining() ? ByteBuffer.allocate(in.remaining()).put(in).flip() : NOTHING;
        return true;
    }

    private void flush() throws IOException {
        ByteBuffer out = shared.outgoing().clear();
        while (true) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) {
                engine.getDelegatedTask().run();
            } else if (status == HandshakeStatus.NEED_WRAP
                    || (status == HandshakeStatus.NOT_HANDSHAKING && unsent.hasRemaining())) {
                SSLEngineResult result = engine.wrap(unsent, out);
                if (result.getStatus() != Status.OK) {
                    throw new SSLException("cannot encrypt: " + result);
                }
            } else {
                break;
            }
        }
        if (out.flip().hasRemaining()) {
            ClientSocket.writeAll(channel, out);
        }
    }

    /** Frees the engine's native memory. */
    void close() {
        ReferenceCountUtil.release(engine);
    }
}
