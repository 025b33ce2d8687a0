// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** Unusable Kerberos settings stop the start and name their key. {@code KerberosIT} has the usable ones. */
final class KerberosConfigTest {

    private static final String JAAS = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config";

    @Test
    void aListenerNeedsAPrincipal() {
        assertThatThrownBy(() -> BrokerConfig.of(
                        Map.of("listeners", "SASL_PLAINTEXT://localhost:9093", "sasl.enabled.mechanisms", "GSSAPI")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("GSSAPI needs " + JAAS);
    }

    @Test
    void aMissingKeytabAndAnInvalidRuleAreBothReported() {
        assertThatThrownBy(
                        () -> BrokerConfig.of(
                                Map.of(
                                        "listeners",
                                        "SASL_PLAINTEXT://localhost:9093",
                                        "sasl.enabled.mechanisms",
                                        "GSSAPI",
                                        "listener.name.sasl_plaintext.sasl.kerberos.principal.to.local.rules",
                                        "RULE:oops",
                                        JAAS,
                                        "com.sun.security.auth.module.Krb5LoginModule required keyTab=\"missing.keytab\" principal=\"kafka/a@EXAMPLE.ORG\";")))
                .hasMessageContainingAll(
                        "the keytab missing.keytab cannot be read",
                        "principal.to.local.rules: Invalid rule: RULE:oops");
    }
}
