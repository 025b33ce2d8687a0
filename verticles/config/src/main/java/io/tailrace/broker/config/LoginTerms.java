// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.security.JaasUtils;

/**
 * The settings that decide who can log in at a listener. Listeners with equal terms admit the same callers.
 *
 * @param clientAuth none, requested or required
 * @param trust the settings that verify certificates and name their holders; empty if no certificate is requested
 * @param sasl the settings of all mechanisms; empty without SASL
 */
record LoginTerms(String clientAuth, List<String> trust, List<String> sasl) {
    static LoginTerms of(Settings settings, ListenerAddress listener) {
        String prefix = "listener.name." + listener.name().toLowerCase(Locale.ROOT) + ".";
        Function<Key<?>, String> value = key -> settings.peek(prefix + key.name())
                .or(() -> settings.peek(key.name()))
                .orElse(key.fallback());
        String clientAuth =
                listener.isEncrypted() ? value.apply(TlsConfig.CLIENT_AUTH).toLowerCase(Locale.ROOT) : "none";
        List<String> sasl = new ArrayList<>();
        if (listener.asksForPassword()) {
            saslKeys().map(value).forEach(sasl::add);
            if (System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM) != null) {
                sasl.add(listener.name()); // the file can have a section for each listener
            }
        }
        return new LoginTerms(
                clientAuth,
                clientAuth.equals("none")
                        ? List.of()
                        : TlsConfig.TRUST_KEYS.stream().map(value).toList(),
                sasl);
    }

    private static Stream<Key<?>> saslKeys() {
        return Stream.of(
                        List.<Key<?>>of(SecurityConfig.ENABLED, SecurityConfig.JAAS),
                        TokenIssuer.KEYS,
                        KerberosConfig.KEYS)
                .flatMap(List::stream)
                .flatMap(key -> Stream.of("", "plain.", "oauthbearer.", "gssapi.")
                        .map(mechanism -> key.named(mechanism + key.name())));
    }

    boolean admitsAnonymous() {
        return sasl.isEmpty() && !clientAuth.equals("required");
    }

    /** Omits the passwords. */
    @Override
    public String toString() {
        return "LoginTerms[" + clientAuth + "]";
    }
}
