// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLHandshakeException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.junit.jupiter.api.Test;

class FirstContactTest {

    private final FirstContact contact = new FirstContact();

    @Test
    void reportsConfigurationErrorsAfterSomeSeconds() {
        contact.failed("b:1", new UnknownHostException("b"), 0);
        assertThat(contact.verdict(1_000)).isNull();
        assertThat(contact.verdict(5_000)).isInstanceOf(ConfigException.class).hasMessageContaining("b:1");
        contact.failed("b:1", new SSLHandshakeException("not trusted"), 5_001);
        assertThat(contact.verdict(5_100))
                .isInstanceOf(SslAuthenticationException.class)
                .hasMessageContaining("not trusted");
    }

    @Test
    void aLaterAttemptGetsNoOldFailure() {
        contact.failed("b:1", new DisconnectException("gone"), 0);
        assertThat(contact.verdict(60_000)).isNotNull();
        assertThat(contact.verdict(70_000)).isNull();
        contact.failed("b:1", new DisconnectException("gone"), 70_000);
        assertThat(contact.verdict(71_000)).isNull();
    }

    @Test
    void aBrokerThatHungUpAndRefusesThenIsStartingAnew() {
        contact.failed("b:1", new DisconnectException("Connection reset"), 0);
        contact.failed("b:1", new ConnectException("refused"), 1_000);
        assertThat(contact.verdict(5_000)).isNull();
        contact.failed("b:1", new DisconnectException("not for you"), 5_000);
        contact.failed("b:2", new ConnectException("refused"), 6_000);
        assertThat(contact.verdict(10_000)).hasMessageContaining("b:1");
    }

    @Test
    void aBrokerThatIsAwayOrWasThereOnceMayComeBack() {
        contact.failed("b:1", new ConnectException("refused"), 0);
        assertThat(contact.verdict(60_000)).isNull();
        contact.made();
        contact.failed("b:1", new UnknownHostException("b"), 60_000);
        assertThat(contact.verdict(120_000)).isNull();
    }
}
