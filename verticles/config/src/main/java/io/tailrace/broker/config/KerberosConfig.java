// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.kerberos.KeyTab;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

/**
 * How a listener accepts Kerberos tickets. Of Kafka's JAAS entry it needs only the principal and the keytab, because a
 * service checks tickets without contact to the KDC.
 *
 * @param keyTab empty for the system's default keytab
 * @param defaultRealm the realm of {@code krb5.conf}, whose principals the rule DEFAULT accepts; empty if there is none
 * @param rules map the principals of clients to user names
 */
public record KerberosConfig(
        KerberosPrincipal principal, Optional<Path> keyTab, String defaultRealm, List<String> rules) {

    public static final String MECHANISM = "GSSAPI";

    private static final Key<Optional<String>> SERVICE_NAME = Key.optional(
            "sasl.kerberos.service.name",
            "a name such as kafka",
            "The service name that Kerberos clients use: the first part of the principal in"
                    + " listener.name.NAME.gssapi.sasl.jaas.config. The node warns if the two differ.");
    private static final Key<List<String>> RULES = Key.list(
            "sasl.kerberos.principal.to.local.rules",
            "DEFAULT",
            "rules such as RULE:[1:$1@$0](.*@EXAMPLE.ORG)s/@.*// or DEFAULT, separated by commas",
            "Rules that map a Kerberos principal to a user name; the first that matches applies. DEFAULT takes the first"
                    + " part of principals in the default realm. A client without a matching rule is rejected.");

    static final List<Key<?>> KEYS = List.of(SERVICE_NAME, RULES);

    /** Returns empty, and reports a problem, if the settings are unusable. */
    static Optional<KerberosConfig> from(Settings settings, ListenerAddress listener) {
        String key = "listener.name." + listener.name().toLowerCase(Locale.ROOT) + ".gssapi.sasl.jaas.config";
        Optional<Map<String, ?>> options = SecurityConfig.loginModules(settings, listener, MECHANISM).stream()
                .filter(module -> module.getLoginModuleName().endsWith(".Krb5LoginModule"))
                .<Map<String, ?>>map(module -> module.getOptions())
                .findFirst();
        if (options.isEmpty() && listener.name().equals(HttpConfig.WEB_SOCKET)) {
            return Optional.empty(); // the HTTP port only inherits the list of mechanisms
        }
        if (!(options.map(it -> it.get("principal")).orElse(null) instanceof String principal)) {
            settings.problem(
                    "GSSAPI needs " + key + "=com.sun.security.auth.module.Krb5LoginModule required"
                            + " keyTab=\"FILE\" principal=\"kafka/HOST@REALM\"; or this entry in the section KafkaServer of a JAAS file");
            return Optional.empty();
        }
        KerberosConfig config;
        try {
            config = new KerberosConfig(
                    new KerberosPrincipal(principal),
                    options.map(it -> it.get("keyTab"))
                            .map(file -> Path.of(file.toString().replaceFirst("(?i)^file:", ""))),
                    systemRealm(),
                    settings.get(listener, RULES));
        } catch (IllegalArgumentException invalid) {
            settings.problem(key + ": the principal " + principal + " is invalid: " + invalid.getMessage());
            return Optional.empty();
        }
        config.checkKeys(settings, key);
        config.checkRules(settings);
        if (config.rules.equals(List.of("DEFAULT")) && !config.defaultRealm.equals(config.principal.getRealm())) {
            settings.warning("Kerberos users of " + config.principal.getRealm()
                    + " cannot log in, because it is not the default realm of krb5.conf;"
                    + " name that file with TAILRACE_JVM_OPTS=-Djava.security.krb5.conf=FILE, or set " + RULES.name());
        }
        settings.get(listener, SERVICE_NAME)
                .filter(name -> !name.equals(config.serviceName()))
                .ifPresent(name -> settings.warning(SERVICE_NAME.name() + " is " + name + ", but clients must use "
                        + config.serviceName() + ", as the principal is " + principal));
        return Optional.of(config);
    }

    private static String systemRealm() {
        try {
            return new KerberosPrincipal("any").getRealm();
        } catch (IllegalArgumentException noDefaultRealm) {
            return "";
        }
    }

    private void checkKeys(Settings settings, String key) {
        String file = keyTab.map(path -> "the keytab " + path).orElse("the default keytab");
        if (keyTab.filter(path -> !Files.isReadable(path)).isPresent()) {
            settings.problem(key + ": " + file + " cannot be read");
        } else if (keys().getKeys(principal).length == 0) {
            settings.problem(
                    key + ": " + file + " has no usable key for " + principal + "; klist -k lists its principals");
        }
    }

    private void checkRules(Settings settings) {
        try {
            shortNamer();
        } catch (IllegalArgumentException invalid) {
            settings.problem(RULES.name() + ": " + invalid.getMessage());
        }
    }

    /** Returns the keytab. The JDK reads its file again after each change, so new keys need no restart. */
    public KeyTab keys() {
        return keyTab.map(file -> KeyTab.getInstance(principal, file.toFile()))
                .orElseGet(() -> KeyTab.getInstance(principal));
    }

    public String serviceName() {
        return KerberosName.parse(principal.getName()).serviceName();
    }

    public KerberosShortNamer shortNamer() {
        return KerberosShortNamer.fromUnparsedRules(defaultRealm, rules);
    }
}
