// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import io.tailrace.client.ClientSecurity;
import io.tailrace.client.ClientSecurity.Login;
import io.tailrace.protocol.tls.TlsStores;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** The TLS and SASL settings from the properties of Kafka's clients. */
public final class Security {

    /** A pseudo-value for {@code sasl.mechanism} that makes the client try the mechanisms in order of strength. */
    public static final String ANY_MECHANISM = "ANY";

    private static final String PROTOCOL = "security.protocol";

    private final Map<String, String> properties;
    private final Optional<Login> login;

    public Security(Map<String, String> properties) {
        this.properties = properties;
        this.login =
                properties.getOrDefault(PROTOCOL, "").startsWith("SASL") ? readLogin(properties) : Optional.empty();
    }

    private static Optional<Login> readLogin(Map<String, String> properties) {
        Map<String, String> mine = new HashMap<>(properties);
        // override the protocol so that only the login is parsed, and not the TLS settings
        mine.put(PROTOCOL, "SASL_PLAINTEXT");
        try {
            return ClientSecurity.of(mine).login();
        } catch (RuntimeException unusable) {
            throw new CommandException(
                    "the login cannot be read: " + unusable.getMessage() + " (--login NAME:PASSWORD is one)", unusable);
        }
    }

    public Optional<Login> login() {
        return login;
    }

    public boolean isEncrypted() {
        return properties.getOrDefault(PROTOCOL, "").endsWith("SSL");
    }

    /** Returns a TLS context with the key store and trust store of the {@code ssl.*} properties. */
    public SSLContext sslContext() {
        Map<String, String> ssl = new HashMap<>(properties);
        ssl.keySet().removeIf(key -> !key.startsWith("ssl."));
        try {
            TlsStores stores = TlsStores.ofClient(ssl);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    stores.keys().map(KeyManagerFactory::getKeyManagers).orElse(null),
                    stores.trusted().map(TrustManagerFactory::getTrustManagers).orElse(null),
                    null);
            return context;
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            throw new CommandException("the TLS settings are invalid: " + unusable.getMessage(), unusable);
        }
    }

    Socket encrypt(Socket plain, Address to, int timeoutMs) throws IOException {
        SSLSocket socket;
        try {
            socket = (SSLSocket) sslContext().getSocketFactory().createSocket(plain, to.host(), to.port(), true);
        } catch (CommandException unusable) {
            plain.close();
            throw unusable;
        }
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(
                properties.getOrDefault("ssl.endpoint.identification.algorithm", "HTTPS"));
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(timeoutMs);
        socket.startHandshake();
        return socket;
    }
}
