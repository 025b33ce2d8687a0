// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.ClientSecurity.Login;
import java.security.NoSuchAlgorithmException;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** Logs in to a broker by SASL. */
final class SaslDialogue {

    private final Link link;
    private final Login login;

    SaslDialogue(Link link, Login login) {
        this.link = link;
        this.login = login;
    }

    /** Authenticates, or throws if the broker rejects the login. */
    void run() {
        String mechanism = login.mechanism();
        handshake(mechanism);
        if (mechanism.equals("PLAIN")) {
            exchange(("\0" + login.user() + "\0" + login.password()).getBytes(UTF_8));
            return;
        }
        try {
            SaslClient client = new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), this::answerCallbacks);
            byte[] challenge = new byte[0];
            while (true) {
                byte[] token = client.evaluateChallenge(challenge);
                if (client.isComplete()) {
                    return;
                }
                challenge = exchange(token);
            }
        } catch (SaslException | NoSuchAlgorithmException failure) {
            throw new CommandException("the login as " + login.user() + " failed: " + failure.getMessage(), failure);
        }
    }

    private void handshake(String mechanism) {
        SaslHandshakeResponseData answer =
                link.ask(new SaslHandshakeRequestData().setMechanism(mechanism), new SaslHandshakeResponseData());
        if (answer.errorCode() == Errors.ILLEGAL_SASL_STATE.code()) {
            throw new CommandException("this broker does not use SASL on that port")
                    .withAdvice("remove the login, which comes from --login,"
                            + " security.protocol or the profile in use (see tailrace profiles)");
        }
        if (answer.errorCode() != 0) {
            throw new CommandException(
                            "the broker supports " + String.join(", ", answer.mechanisms()) + ", not " + mechanism,
                            new UnsupportedSaslMechanismException(mechanism))
                    .withAdvice("choose one with -X sasl.mechanism=NAME");
        }
    }

    private void answerCallbacks(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback it) {
                it.setName(login.user());
            } else if (callback instanceof PasswordCallback it) {
                it.setPassword(login.password().toCharArray());
            }
            // Ignore the only other callback, for SCRAM extensions, which just delegation tokens need.
        }
    }

    private byte[] exchange(byte[] token) {
        SaslAuthenticateResponseData answer =
                link.ask(new SaslAuthenticateRequestData().setAuthBytes(token), new SaslAuthenticateResponseData());
        if (answer.errorCode() != 0) {
            throw new CommandException(
                            "the broker rejected the login of " + login.user() + ": " + answer.errorMessage(),
                            new SaslAuthenticationException(answer.errorMessage()))
                    .withAdvice("check the name and the password");
        }
        return answer.authBytes();
    }
}
