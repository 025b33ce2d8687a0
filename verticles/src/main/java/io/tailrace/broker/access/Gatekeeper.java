// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.api.MutationQuota;
import io.tailrace.broker.api.token.DelegationTokens;
import io.tailrace.broker.audit.AuditLog;
import io.tailrace.broker.config.HttpConfig;
import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.broker.config.SecurityConfig;
import io.tailrace.broker.config.SecurityConfig.Sasl;
import io.tailrace.broker.config.TlsConfig;
import io.tailrace.broker.config.TokenIssuer;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.net.ConnectionAdmission;
import io.tailrace.broker.net.ConnectionAuthenticator;
import io.tailrace.broker.net.ListenerMetrics;
import io.tailrace.broker.net.RequestThrottle;
import io.tailrace.broker.net.ServerTls;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.access.Access;
import io.vertx.core.Vertx;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** Builds authentication, authorization and quotas for each listener from the operator's settings. */
public final class Gatekeeper {

    private final Vertx vertx;
    private final Supplier<SecurityConfig> config;
    private final MetadataView metadata;
    private final Optional<AuditLog> audit;
    private final Authorizer authorizer;
    private final Quotas quotas;
    private final ConnectionRates connectionRates;
    private final Map<TokenIssuer, TokenCheck> tokens = new ConcurrentHashMap<>();
    private final DelegationTokens delegationTokens;

    /**
     * @param config as it is now; whether a listener encrypts or asks for passwords does not change
     * @param audit receives failed logins; empty if there is no audit log
     * @param settings the value in force of a key of this node
     */
    public Gatekeeper(
            Vertx vertx,
            Supplier<SecurityConfig> config,
            MetadataView metadata,
            ControllerClient controller,
            Optional<AuditLog> audit,
            Function<String, Optional<String>> settings,
            ListenerMetrics metrics) {
        this.vertx = vertx;
        this.config = config;
        this.metadata = metadata;
        this.audit = audit;
        this.delegationTokens = new DelegationTokens(
                metadata,
                controller,
                config.get()
                        .delegation()
                        .map(it -> new DelegationTokens.Settings(it.secret(), it.lifetimeMs(), it.expiryMs())));
        QuotaAccounts accounts = new QuotaAccounts();
        this.quotas = new Quotas(metadata, accounts, metrics);
        this.connectionRates = new ConnectionRates(vertx, metadata, settings, accounts);
        this.authorizer = config.get()
                .acls()
                .<Authorizer>map(acls -> new AclAuthorizer(
                        metadata,
                        acls.superUsers(),
                        acls.openWithoutRule(),
                        config.get().audits() ? AuditLog.TOPIC : ""))
                .orElseGet(Authorizer::allowAll);
    }

    public Authorizer authorizer() {
        return authorizer;
    }

    /** With which programs act for users. */
    public DelegationTokens delegationTokens() {
        return delegationTokens;
    }

    /** Whether rules of access count. */
    public boolean hasRules() {
        return config.get().acls().isPresent();
    }

    /** How much of it they may do. */
    public RequestThrottle quotas() {
        return quotas;
    }

    /** How many partitions they may create and delete. */
    public MutationQuota mutations() {
        return quotas;
    }

    /** How fast connections may come to a listener. */
    public ConnectionAdmission admission(ListenerAddress listener) {
        return connectionRates.at(listener.name());
    }

    /**
     * The same for users of the gateway.
     *
     * @param secret of the cluster; empty for a node alone, which makes one up: no other has to know what it seals
     */
    public Access visitors(HttpConfig http, String secret) {
        ListenerAddress listener = http.webSocketListener();
        return new VisitorAccess(
                vertx,
                authorizer,
                passwords(listener),
                secret.isEmpty() ? made() : secret.getBytes(StandardCharsets.UTF_8),
                Optional.ofNullable(config.get().tls().get(listener.name())).map(TlsConfig::names),
                Optional.ofNullable(config.get().sasl().get(listener.name()))
                        .flatMap(Sasl::issuer)
                        .map(this::tokensOf),
                http.login().map(login -> new OpenIdLogin(vertx, login, this::tokensOf)),
                audit);
    }

    private static byte[] made() {
        byte[] secret = new byte[32];
        new SecureRandom().nextBytes(secret);
        return secret;
    }

    private Optional<Passwords> passwords(ListenerAddress listener) {
        return Optional.ofNullable(config.get().sasl().get(listener.name()))
                .map(sasl -> new Passwords(metadata, sasl.users()));
    }

    /** Creates the authenticators for a listener's connections. */
    public ConnectionAuthenticator.Factory authenticators(ListenerAddress listener) {
        if (config.get().sasl().containsKey(listener.name())) {
            return (remote, session) -> {
                Sasl sasl = Objects.requireNonNull(config.get().sasl().get(listener.name()));
                return new SaslAuthenticator(
                        vertx,
                        new SaslAuthenticator.Terms(
                                sasl.mechanisms(),
                                sasl.issuer().map(this::tokensOf),
                                sasl.kerberos(),
                                sasl.longestLoginMs()),
                        passwords(listener).orElseThrow(),
                        delegationTokens,
                        audit);
            };
        }
        TlsConfig tls = config.get().tls().get(listener.name());
        return tls == null
                ? ConnectionAuthenticator.Factory.anonymous()
                : (remote, session) -> session == null
                        ? ConnectionAuthenticator.Factory.anonymous().open(remote, null)
                        : CertificateHolder.of(session, tls.names());
    }

    private TokenCheck tokensOf(TokenIssuer issuer) {
        return tokens.computeIfAbsent(issuer, it -> new TokenCheck(vertx, it));
    }

    /** How a listener encrypts, if it does. */
    public Optional<ServerTls> tls(ListenerAddress listener) {
        return Optional.ofNullable(config.get().tls().get(listener.name()))
                .map(tls -> new ServerTls(
                        KeyCertOptions.wrap(tls.keys()),
                        tls.trusted().map(TrustOptions::wrap),
                        switch (tls.clientAuth()) {
                            case "required" -> ClientAuth.REQUIRED;
                            case "requested" -> ClientAuth.REQUEST;
                            default -> ClientAuth.NONE;
                        },
                        tls.protocols(),
                        tls.cipherSuites()));
    }
}
