// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.net.ConnectionSecurity;
import io.tailrace.client.internal.net.ConnectionSecurity.Credentials;
import io.tailrace.client.internal.net.Encryption;
import io.tailrace.client.internal.net.IssuedTokens;
import io.tailrace.client.internal.net.Tokens;
import io.tailrace.protocol.tls.TlsStores;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.jspecify.annotations.Nullable;

/** The encryption and credentials of a client. Immutable. */
public final class ClientSecurity {

    /**
     * The credentials of a user.
     *
     * @param mechanism PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512; for OAUTHBEARER, see {@link #withTokens}
     */
    public record Login(String mechanism, String user, String password) {

        /** Returns the mechanism and the user, but not the password. */
        @Override
        public String toString() {
            return "Login[" + mechanism + ", " + user + "]";
        }
    }

    private static final String OAUTHBEARER = ConnectionSecurity.OAUTHBEARER;

    private static final String HOST_NAMES = "HTTPS";

    /** Null without TLS. */
    private final @Nullable Encryption encryption;

    private final Optional<Login> login;

    /** The source of tokens or of passwords; null for a fixed password. */
    private final @Nullable Tokens tokens;

    private ClientSecurity(@Nullable Encryption encryption, Optional<Login> login, @Nullable Tokens tokens) {
        this.encryption = encryption;
        this.login = login;
        this.tokens = tokens;
    }

    /**
     * Creates settings from the TLS options of Vert.x 5.
     *
     * @param tls empty for plaintext. Set its algorithm for host name verification, because Vert.x has no default
     * @param login empty if the brokers require no login
     */
    public ClientSecurity(Optional<ClientSSLOptions> tls, Optional<Login> login) {
        this(tls.map(Encryption::of).orElse(null), login, null);
    }

    /** Returns settings for plaintext connections without a login. */
    public static ClientSecurity none() {
        return new ClientSecurity(null, Optional.empty(), null);
    }

    /** Returns settings for TLS with the JVM's default trust store. */
    public static ClientSecurity encrypted() {
        return new ClientSecurity(new Encryption(HOST_NAMES, null, null, null), Optional.empty(), null);
    }

    /**
     * Returns settings for TLS with these certificates, on Vert.x 4 and 5. Host names are verified.
     *
     * @param keys the client's own key and certificate; it may have none
     */
    public static ClientSecurity encrypted(KeyManagerFactory keys, TrustManagerFactory trusted) {
        Encryption encryption = new Encryption(HOST_NAMES, KeyCertOptions.wrap(keys), TrustOptions.wrap(trusted), null);
        return new ClientSecurity(encryption, Optional.empty(), null);
    }

    public ClientSecurity with(Login other) {
        return new ClientSecurity(encryption, Optional.of(other), null);
    }

    /**
     * Logs in with a password that may change while the client runs. Once a login has succeeded, the client treats a
     * refused one as an outage: operations wait, and it asks the supplier again.
     *
     * @param mechanism PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512
     * @param current called for each new connection and HTTP request. It may run on an event loop and must not block
     */
    public ClientSecurity withPasswords(String mechanism, String user, Supplier<Uni<String>> current) {
        if (mechanism.equals(OAUTHBEARER)) {
            throw new IllegalArgumentException("OAUTHBEARER has no passwords; use withTokens");
        }
        return new ClientSecurity(encryption, Optional.of(new Login(mechanism, user, "")), Tokens.from(current));
    }

    /**
     * Logs in with OAUTHBEARER, using tokens that the application supplies.
     *
     * @param next called for each new connection, including one that replaces a connection whose login expires. It may
     *     run on an event loop and must not block
     */
    public ClientSecurity withTokens(Supplier<Uni<String>> next) {
        return new ClientSecurity(encryption, Optional.of(new Login(OAUTHBEARER, "", "")), Tokens.from(next));
    }

    /**
     * Logs in with OAUTHBEARER, using tokens from OAuth's client credentials flow.
     *
     * @param issuer the token endpoint, such as {@code https://login.example.com/oauth2/token}
     * @param scope empty for the service's default scope
     */
    public ClientSecurity withTokens(URI issuer, String client, String secret, String scope) {
        return new ClientSecurity(
                encryption,
                Optional.of(new Login(OAUTHBEARER, client, secret)),
                new IssuedTokens(issuer, client, secret, scope));
    }

    public Optional<ClientSSLOptions> tls() {
        return Optional.ofNullable(encryption).map(Encryption::options);
    }

    public Optional<Login> login() {
        return login;
    }

    ConnectionSecurity forConnections() {
        return new ConnectionSecurity(
                encryption, login.map(it -> new Credentials(it.mechanism(), it.user(), it.password())), tokens);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClientSecurity it
                && Objects.equals(encryption, it.encryption)
                && Objects.equals(tokens, it.tokens)
                && login.equals(it.login);
    }

    @Override
    public int hashCode() {
        return Objects.hash(encryption, login);
    }

    @Override
    public String toString() {
        return "ClientSecurity[" + (encryption == null ? "plain" : "TLS")
                + login.map(who -> ", " + who).orElse("") + "]";
    }

    /**
     * Creates settings from the properties of Kafka's clients: {@code security.protocol}, {@code sasl.*} and {@code
     * ssl.*}. Reads the key and trust stores that they name.
     *
     * @throws IllegalArgumentException if the properties are incomplete or invalid
     */
    public static ClientSecurity of(Map<String, String> properties) {
        String protocol = properties.getOrDefault("security.protocol", "PLAINTEXT");
        ClientSecurity security =
                new ClientSecurity(protocol.endsWith("SSL") ? encryption(properties) : null, Optional.empty(), null);
        return protocol.startsWith("SASL") ? security.withLogin(properties) : security;
    }

    private static Encryption encryption(Map<String, String> properties) {
        Map<String, String> mine = new HashMap<>(properties);
        mine.keySet().removeIf(key -> !key.startsWith("ssl."));
        TlsStores stores = TlsStores.ofClient(mine);
        return new Encryption(
                properties.getOrDefault(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG, HOST_NAMES),
                stores.keys().map(KeyCertOptions::wrap).orElse(null),
                stores.trusted().map(TrustOptions::wrap).orElse(null),
                null);
    }

    private ClientSecurity withLogin(Map<String, String> properties) {
        String mechanism = properties.getOrDefault(SaslConfigs.SASL_MECHANISM, SaslConfigs.DEFAULT_SASL_MECHANISM);
        String jaas = properties.get(SaslConfigs.SASL_JAAS_CONFIG);
        if (jaas == null) {
            throw new IllegalArgumentException(SaslConfigs.SASL_JAAS_CONFIG + " is missing");
        }
        Map<String, ?> given = JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)))
                .configurationEntries()
                .get(0)
                .getOptions();
        if (mechanism.equals(OAUTHBEARER)) {
            String issuer = properties.get(SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL);
            if (issuer == null
                    || !(given.get("clientId") instanceof String client)
                    || !(given.get("clientSecret") instanceof String secret)) {
                throw new IllegalArgumentException(
                        "OAUTHBEARER needs " + SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL
                                + ", and clientId and clientSecret in " + SaslConfigs.SASL_JAAS_CONFIG);
            }
            return withTokens(
                    URI.create(issuer), client, secret, given.get("scope") instanceof String scope ? scope : "");
        }
        if (mechanism.equals("GSSAPI") && !given.containsKey("username")) {
            throw new IllegalArgumentException(
                    "Kerberos (GSSAPI) is not supported here; use Kafka's clients or scripts");
        }
        if (!(given.get("username") instanceof String name) || !(given.get("password") instanceof String password)) {
            throw new IllegalArgumentException(SaslConfigs.SASL_JAAS_CONFIG + " names no username and password");
        }
        return with(new Login(mechanism, name, password));
    }
}
