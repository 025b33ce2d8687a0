// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import io.tailrace.client.ClientSecurity.Login;
import io.tailrace.client.internal.net.KafkaFrames;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** A blocking connection to a broker, with one request in flight. */
final class Link implements AutoCloseable {

    private static final int HANDSHAKE_TIMEOUT_MS = 10_000;
    private static final int REQUEST_TIMEOUT_MS = 30_000;
    private static final int MAX_RESPONSE_BYTES = 256 << 20;

    /**
     * The first bytes of a TLS alert and of an HTTP response. Finding them in a response's length field shows that the
     * port speaks another protocol.
     */
    private static final int TLS_ALERT = 0x1503;

    private static final int HTTP = 0x48545450;

    private final Address address;
    private final Socket socket;
    private final DataInputStream in;
    private final OutputStream out;
    private final Map<Short, ApiVersion> known = new HashMap<>();
    private @Nullable String mechanism;
    private int correlationId;
    private boolean isUsed;

    private Link(Address address, Socket socket) throws IOException {
        this.address = address;
        this.socket = socket;
        this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        this.out = socket.getOutputStream();
    }

    /** Connects, and authenticates if a login is configured. */
    static Link open(Address address, Security security) {
        Login login = security.login().orElse(null);
        if (login == null || !login.mechanism().equals(Security.ANY_MECHANISM)) {
            return open(address, security, login);
        }
        // No mechanism was chosen, so try both SCRAM mechanisms: the user may have credentials for only one. Fall back
        // to PLAIN only if the broker supports neither, because PLAIN sends the password itself.
        CommandException refused = null;
        for (String mechanism : List.of("SCRAM-SHA-512", "SCRAM-SHA-256")) {
            try {
                return open(address, security, new Login(mechanism, login.user(), login.password()));
            } catch (CommandException error) {
                if (error.getCause() instanceof SaslAuthenticationException) {
                    refused = error;
                } else if (!(error.getCause() instanceof UnsupportedSaslMechanismException)) {
                    throw error;
                }
            }
        }
        if (refused != null) {
            throw refused;
        }
        return open(address, security, new Login("PLAIN", login.user(), login.password()));
    }

    private static Link open(Address address, Security security, @Nullable Login login) {
        Socket socket = Dial.connect(address, security);
        try {
            socket.setSoTimeout(HANDSHAKE_TIMEOUT_MS);
            Link link = new Link(address, socket);
            link.fetchApiVersions();
            if (login != null) {
                new SaslDialogue(link, login).run();
                link.mechanism = login.mechanism();
            }
            link.socket.setSoTimeout(REQUEST_TIMEOUT_MS);
            return link;
        } catch (ConnectionLost lost) {
            close(socket);
            throw new CommandException(lost.getMessage() + " while logging in", lost).withAdvice("its log may say why");
        } catch (IOException failure) {
            close(socket);
            throw Dial.toCommandException(address, failure);
        } catch (RuntimeException refused) {
            close(socket);
            throw refused;
        }
    }

    private void fetchApiVersions() throws IOException {
        ApiVersionsResponseData answer = new ApiVersionsResponseData();
        try {
            send(new ApiVersionsRequestData(), (short) 0);
            read(answer, (short) 18, (short) 0);
        } catch (SocketTimeoutException silent) {
            throw new CommandException(address + " accepts connections but does not respond", silent)
                    .withAdvice("check that it is a broker, and see its log");
        } catch (EOFException closed) {
            throw new CommandException(address + " closed the connection at once", closed)
                    .withAdvice("it may still be starting. If it requires TLS, add --tls; else see its log");
        }
        answer.apiKeys().forEach(api -> known.put(api.apiKey(), api));
    }

    /** Sends a request in the newest version that both sides support, and reads the response into {@code answer}. */
    <R extends ApiMessage> R ask(ApiMessage request, R answer) {
        isUsed = true;
        try {
            short version = send(request);
            return read(answer, request.apiKey(), version);
        } catch (EOFException closed) {
            close();
            throw new ConnectionLost(address + " closed the connection", closed);
        } catch (SocketTimeoutException silent) {
            close();
            throw new CommandException("no answer from " + address + " in " + REQUEST_TIMEOUT_MS / 1000 + " s", silent)
                    .withAdvice("its log may say why");
        } catch (IOException lost) {
            close();
            throw new ConnectionLost("the connection to " + address + " broke: " + lost.getMessage(), lost);
        }
    }

    /** Returns the SASL mechanism of the login, if there was one. */
    @Nullable
    String mechanism() {
        return mechanism;
    }

    Address address() {
        return address;
    }

    /** Returns true if {@link #ask} was called. */
    boolean isUsed() {
        return isUsed;
    }

    boolean isClosed() {
        return socket.isClosed();
    }

    private short send(ApiMessage request) throws IOException {
        short api = request.apiKey();
        short newest = RequestVersions.newest(api);
        ApiVersion range = known.get(api);
        if (range == null || range.minVersion() > newest) {
            throw new CommandException(
                    "the broker at " + address + " cannot do this (request " + api + " of Kafka's protocol)",
                    new UnsupportedVersionException("request " + api));
        }
        short version = (short) Math.min(newest, range.maxVersion());
        try {
            send(request, version);
        } catch (UnsupportedVersionException old) {
            throw new CommandException("the broker at " + address + " is too old for this: " + old.getMessage(), old);
        }
        return version;
    }

    private void send(ApiMessage request, short version) throws IOException {
        short headerVersion = RequestVersions.header(request.apiKey(), version);
        out.write(KafkaFrames.encodeToArray(request, version, headerVersion, ++correlationId, "tailrace-cli"));
        out.flush();
    }

    private <R extends ApiMessage> R read(R answer, short api, short version) throws IOException {
        int size = in.readInt();
        if (size >>> 16 == TLS_ALERT) {
            throw new CommandException(address + " requires TLS: add --tls");
        }
        if (size == HTTP) {
            throw new CommandException(address + " is a web server")
                    .withAdvice("brokers of Kafka's protocol mostly listen on port 9092");
        }
        if (size <= 0 || size > MAX_RESPONSE_BYTES) {
            throw new CommandException(address + " does not speak Kafka's protocol")
                    .withAdvice("name a broker with --server");
        }
        byte[] bytes = new byte[size];
        in.readFully(bytes);
        short headerVersion = api == 18 ? 0 : (short) (RequestVersions.header(api, version) - 1);
        return KafkaFrames.decode(ByteBuffer.wrap(bytes), version, headerVersion, answer);
    }

    /** Closes the connection while another thread may be blocked in a write, for which a TLS socket would wait. */
    void abort() {
        try {
            socket.setSoLinger(true, 0);
        } catch (IOException alreadyClosed) {
            // Closing it again does no harm.
        }
        close();
    }

    @Override
    public void close() {
        close(socket);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException alreadyGone) {
            // Ignore the failure, because the socket is no longer needed.
        }
    }
}
