// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.config.KerberosConfig;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.jspecify.annotations.Nullable;

/**
 * One Kerberos login, by the JDK's GSSAPI mechanism. Only {@link #evaluateResponse} may block, as it reads the keytab. It runs
 * on a worker, one call at a time.
 */
final class KerberosServer implements SaslServer {

    /**
     * Matches the JDK's message for the errors of RFC 4120 that may pass by themselves: client not yet valid, ticket
     * not yet valid, and replay. The exception's class, which has the code, is not exported.
     */
    private static final Pattern TRANSIENT = Pattern.compile("[^(]*\\((21|33|34)\\).*", Pattern.DOTALL);

    private final KerberosConfig config;
    private volatile @Nullable SaslServer delegate;

    KerberosServer(KerberosConfig config) {
        this.config = config;
    }

    @Override
    public byte @Nullable [] evaluateResponse(byte[] token) throws SaslException {
        Subject service = new Subject(false, Set.of(config.principal()), Set.of(), Set.of(config.keys()));
        try {
            return Subject.callAs(service, () -> delegate().evaluateResponse(token));
        } catch (CompletionException failure) {
            // The JDK's own message is "GSS initiate failed". The last cause has the reason, such as a clock skew.
            Throwable reason = failure;
            while (reason.getCause() != null) {
                reason = reason.getCause();
            }
            if (config.keys().getKeys(config.principal()).length == 0) {
                throw new SaslException(
                        "the node's keytab is missing or has no key for " + config.principal(), failure);
            }
            throw new SaslException(Objects.requireNonNullElse(reason.getMessage(), reason.toString()), failure);
        }
    }

    /** Returns true if a login has failed for a reason that the next attempt may not meet. */
    static boolean isTransient(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause.getClass().getName().startsWith("sun.security.krb5.")
                    && TRANSIENT.matcher(String.valueOf(cause.getMessage())).matches()) {
                return true;
            }
        }
        return false;
    }

    private SaslServer delegate() throws SaslException {
        SaslServer server = delegate;
        if (server == null) {
            // Without a host name, the JDK uses the subject's principal and does not ask DNS for a canonical name.
            server = Sasl.createSaslServer(
                    KerberosConfig.MECHANISM, config.serviceName(), null, Map.of(), this::authorize);
            delegate = Objects.requireNonNull(server, "this JVM has no GSSAPI mechanism");
        }
        return server;
    }

    /** As in Kafka, the user always comes from the ticket, never from the identity that the client asks for. */
    private void authorize(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            if (!(callback instanceof AuthorizeCallback client)) {
                throw new UnsupportedCallbackException(callback);
            }
            client.setAuthorizedID(config.shortNamer().shortName(KerberosName.parse(client.getAuthenticationID())));
            client.setAuthorized(true);
        }
    }

    @Override
    public String getMechanismName() {
        return KerberosConfig.MECHANISM;
    }

    @Override
    public boolean isComplete() {
        SaslServer server = delegate;
        return server != null && server.isComplete();
    }

    @Override
    public String getAuthorizationID() {
        return Objects.requireNonNull(delegate).getAuthorizationID();
    }

    @Override
    public @Nullable Object getNegotiatedProperty(String name) {
        return null;
    }

    @Override
    public byte[] unwrap(byte[] incoming, int offset, int length) {
        throw new IllegalStateException("Kafka's protocol has no SASL security layer");
    }

    @Override
    public byte[] wrap(byte[] outgoing, int offset, int length) {
        throw new IllegalStateException("Kafka's protocol has no SASL security layer");
    }

    @Override
    public void dispose() throws SaslException {
        SaslServer server = delegate;
        if (server != null) {
            server.dispose();
        }
    }
}
