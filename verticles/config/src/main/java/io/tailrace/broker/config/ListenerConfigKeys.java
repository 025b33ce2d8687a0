// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The keys that work for one listener, as {@code listener.name.NAME.KEY} or {@code listener.name.NAME.MECHANISM.KEY}. */
final class ListenerConfigKeys {

    private static final Pattern PREFIXED = Pattern.compile("listener\\.name\\.[^.]+\\."
            + "(?:(?<mechanism>plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\\.)?(?<key>.+)");

    private static final Set<String> OF_ISSUER = names(TokenIssuer.KEYS.stream());

    private static final Set<String> OF_LISTENER = names(Stream.of(
                    TlsConfig.KEYS,
                    TokenIssuer.KEYS,
                    KerberosConfig.KEYS,
                    List.<Key<?>>of(
                            SecurityConfig.ENABLED,
                            SecurityConfig.MAX_REAUTH_MS,
                            NetworkConfig.MAX_CONNECTIONS,
                            NetworkConfig.CREATION_RATE))
            .flatMap(List::stream));

    private ListenerConfigKeys() {}

    private static Set<String> names(Stream<Key<?>> keys) {
        return keys.map(Key::name).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns true if the key has a listener's prefix, and works with it. */
    static boolean isSupported(String name) {
        Matcher parts = PREFIXED.matcher(name);
        if (!parts.matches()) {
            return false;
        }
        String key = parts.group("key");
        String mechanism = parts.group("mechanism");
        if (mechanism == null) {
            // A TAILRACE_ variable turns the underscore in a listener's name into a dot.
            return OF_LISTENER.contains(key) || key.endsWith("." + NetworkConfig.CREATION_RATE.name());
        }
        return key.equals(SecurityConfig.JAAS.name())
                || key.equals(SecurityConfig.MAX_REAUTH_MS.name())
                || (mechanism.equalsIgnoreCase(SecurityConfig.OAUTHBEARER)
                        && (OF_ISSUER.contains(key)
                                || TokenIssuer.HANDLER.name().equals(mechanism + "." + key)));
    }

    /** Returns true for the login module of a SCRAM mechanism, which Kafka requires and which has no options for a server. */
    static boolean isScramModule(String name) {
        return name.matches(".+\\.scram-sha-(256|512)\\.sasl\\.jaas\\.config");
    }

    /** Returns the key without its listener and mechanism; empty if it has no listener's prefix. */
    static Optional<String> plain(String name) {
        Matcher parts = PREFIXED.matcher(name);
        return parts.matches() ? Optional.of(parts.group("key")) : Optional.empty();
    }

    /** Returns the key without its mechanism, if it works only in that form. */
    static Optional<String> withoutMechanism(String name) {
        Matcher parts = PREFIXED.matcher(name);
        return parts.matches() && parts.group("mechanism") != null && OF_LISTENER.contains(parts.group("key"))
                ? Optional.of(name.substring(0, parts.start("mechanism")) + parts.group("key"))
                : Optional.empty();
    }
}
