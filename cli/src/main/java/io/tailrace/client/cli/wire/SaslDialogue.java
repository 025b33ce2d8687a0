// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.wire;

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

    /** Fails unless the broker is convinced. */
    void run() {
        String mechanism = login.mechanism();
        agree(mechanism);
        if (mechanism.equals("PLAIN")) {
            show(("\0" + login.user() + "\0" + login.password()).getBytes(UTF_8));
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
                challenge = show(token);
            }
        } catch (SaslException | NoSuchAlgorithmException failure) {
            throw new CommandException("the login as " + login.user() + " failed: " + failure.getMessage(), failure);
        }
    }

    private void agree(String mechanism) {
        SaslHandshakeResponseData answer =
                link.ask(new SaslHandshakeRequestData().setMechanism(mechanism), new SaslHandshakeResponseData());
        if (answer.errorCode() == Errors.ILLEGAL_SASL_STATE.code()) {
            throw new CommandException(
                    "this broker asks for no login on that port; leave out --login (or security.protocol)");
        }
        if (answer.errorCode() != 0) {
            throw new CommandException(
                    "the broker takes logins by " + String.join(", ", answer.mechanisms()) + ", not " + mechanism
                            + "; choose one with -X sasl.mechanism=NAME",
                    new UnsupportedSaslMechanismException(mechanism));
        }
    }

    private void answerCallbacks(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback it) {
                it.setName(login.user());
            } else if (callback instanceof PasswordCallback it) {
                it.setPassword(login.password().toCharArray());
            }
            // Else extensions, for tokens that others gave out.
        }
    }

    private byte[] show(byte[] token) {
        SaslAuthenticateResponseData answer =
                link.ask(new SaslAuthenticateRequestData().setAuthBytes(token), new SaslAuthenticateResponseData());
        if (answer.errorCode() != 0) {
            throw new CommandException(
                    "the broker does not let " + login.user() + " in: " + answer.errorMessage()
                            + "; check the name and the password",
                    new SaslAuthenticationException(answer.errorMessage()));
        }
        return answer.authBytes();
    }
}
