// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.access.TokenCheck.BadTokenException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerExtensionsValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.jspecify.annotations.Nullable;

/** One login with a token: validates it for kafka-clients' server side of OAUTHBEARER, and remembers the reason of a failure. */
final class TokenLogin implements AuthenticateCallbackHandler {

    private final TokenCheck tokens;

    /** Written by a worker before its future completes. */
    private volatile @Nullable BadTokenException refusal;

    private volatile boolean triedAgain;

    TokenLogin(TokenCheck tokens) {
        this.tokens = tokens;
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            switch (callback) {
                case OAuthBearerValidatorCallback it -> validate(it);
                // Extensions come from the client and are never used, so accept them all.
                case OAuthBearerExtensionsValidatorCallback it ->
                    it.inputExtensions().map().keySet().forEach(it::valid);
                default -> throw new UnsupportedCallbackException(callback);
            }
        }
    }

    private void validate(OAuthBearerValidatorCallback asked) throws IOException {
        try {
            asked.token(tokens.check(asked.tokenValue()));
            refusal = null;
        } catch (BadTokenException bad) {
            refusal = bad;
            if (wantsNewKeys()) {
                throw new IOException(bad);
            }
            asked.error("invalid_token", null, null);
        }
    }

    /** Returns true if the token's key is unknown and the login has not been retried with refreshed keys yet. */
    boolean wantsNewKeys() {
        BadTokenException bad = refusal;
        return bad != null && bad.isKeyUnknown() && !triedAgain;
    }

    void tryAgain() {
        triedAgain = true;
    }

    /** Returns the reason why the token was rejected, or null. */
    @Nullable
    String refusal() {
        BadTokenException bad = refusal;
        return bad == null ? null : bad.getMessage();
    }

    @Override
    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void close() {}
}
