// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.KafkaConfigKeys;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Kafka's keys that have no effect here, so that an existing {@code server.properties} works unchanged.
 *
 * <p>Most are tuning keys or belong to Kafka's design, and cause a warning. An unsupported security key stops the start
 * instead, because the operator would believe that the broker is protected.
 */
final class ForeignConfigKeys {

    /** A group of keys, and the reason why they have no effect. */
    private record Family(Pattern names, String why) {

        static Family of(String names, String why) {
            return new Family(Pattern.compile(names), why);
        }
    }

    private static final String OWN_THREADS = "Tailrace has event loops and shards instead of thread pools";

    private static final List<Family> HARMLESS = List.of(
            Family.of(
                    "(advertised\\.)?(port|host\\.name)|security\\.protocol|control\\.plane\\.listener\\.name",
                    "there is no such key in Kafka 4 either; use listeners and advertised.listeners"),
            Family.of(
                    "password\\.encoder\\..*|delegation\\.token\\.master\\.key|sasl\\.mechanism",
                    "a broker of Kafka 4 ignores it too"),
            Family.of(
                    "sasl\\.jaas\\.config",
                    "as in Kafka, the key must be listener.name.NAME.MECHANISM.sasl.jaas.config"),
            Family.of("delegation\\.token\\.expiry\\.check\\.interval\\.ms", "each login checks the token's expiry"),
            Family.of("[a-z0-9-]+\\.sasl\\.login\\..*", "nodes do not log in to one another by SASL"),
            Family.of("sasl\\.kerberos\\..*", "a node checks tickets with its keytab, and needs no ticket of its own"),
            Family.of(
                    "sasl\\.(login|oauthbearer)\\..*|sasl\\.client\\..*|sasl\\.server\\.max\\.receive\\.size",
                    "a node logs in nowhere, and checks logins and tokens with its own code"),
            Family.of(
                    "ssl\\.(protocol|provider|(key|trust)manager\\.algorithm|secure\\.random\\.implementation|allow\\..*)",
                    "TLS is that of the JVM, in the versions of ssl.enabled.protocols"),
            Family.of("zookeeper\\..*|.*\\.zookeeper\\..*", "there is no ZooKeeper"),
            Family.of(
                    "process\\.roles|controller\\..*|early\\.start\\.listeners|.*quorum.*|metadata\\.log\\..*|metadata\\.max\\..*",
                    "every node takes part in the metadata log by itself"),
            Family.of(
                    "num\\.(network|io|recovery)\\.threads.*|num\\.replica\\..*|background\\.threads|queued\\.max\\.requests"
                            + "|.*\\.coordinator\\.(threads|append\\..*|rebalance\\..*|cached\\..*)|log\\.cleaner\\.threads",
                    OWN_THREADS),
            Family.of(
                    "log\\.(cleaner|flush|dir\\.failure|initial)\\..*|log\\.message\\.(format|downconversion)\\..*|log\\.(deletion|index)\\..*",
                    "the log store manages this itself"),
            Family.of(
                    "(broker\\.(heartbeat|session)|initial\\.broker|unclean\\.leader|auto\\.leader|leader\\.imbalance|replica)\\..*",
                    "Tailrace uses a fixed value"),
            Family.of(
                    "(inter\\.broker|security\\.inter\\.broker)\\..*|sasl\\.mechanism\\.(inter\\.broker|controller)\\.protocol"
                            + "|ssl\\.endpoint\\.identification\\.algorithm|broker\\.id\\.generation\\.enable|reserved\\.broker\\.max\\.id",
                    "nodes find and reach one another in another way"),
            Family.of("(group|share|streams)\\..*|offsets\\..*", "this part of group coordination is not supported"),
            Family.of("transaction.*|transactional.*|producer\\.id\\..*", "this part of transactions is not supported"),
            Family.of("remote\\..*|rlmm\\..*", "tiered storage needs only remote.storage.to"),
            Family.of(
                    "metrics?\\..*|kafka\\.metrics\\..*|auto\\.include\\.jmx\\.reporter|telemetry\\..*|client\\.metrics\\..*"
                            + "|cruise\\.control\\..*",
                    "metrics are served at /metrics, and by JMX if JMX_PORT is set"),
            Family.of(
                    "(.*\\.)?purgatory\\..*|fetch\\.purgatory.*|delete\\.records\\.purgatory.*|producer\\.purgatory.*",
                    "Tailrace has no purgatories"),
            Family.of(
                    "(quota|alter\\.log\\.dirs|replication\\.quota|controller\\.quota|client\\.quota)\\..*",
                    "quotas are those that kafka-configs.sh sets, and are counted from second to second"),
            Family.of(
                    "request\\.timeout\\.ms|socket\\.connection\\.setup\\..*|compression\\..*\\.level"
                            + "|max\\.request\\.partition\\.size\\.limit"
                            + "|unstable\\..*|confluent\\..*|config\\.providers.*|features\\..*",
                    "it has no counterpart here"));

    private static final List<Family> PROTECTION = List.of(
            Family.of(
                    "(listener\\.name\\..*|ssl\\..*|sasl\\..*|password\\..*|.*\\.sasl\\..*|.*\\.ssl\\..*)",
                    "this part of TLS and SASL is not supported"),
            Family.of(
                    "(authorizer\\..*|principal\\..*|delegation\\..*|early\\.authorizer\\..*|security\\.providers)",
                    "this part of access control is not supported"),
            Family.of("(create\\.topic|alter\\.config)\\.policy\\.class\\.name", "custom classes cannot be loaded"));

    /** The prefixes of Tailrace's own keys. */
    private static final Pattern OWN = Pattern.compile("(http|cluster|backup|audit|node)\\..*");

    /** The classes that Kafka uses unless a key names another. */
    private static final Set<String> DEFAULT_CLASSES = Set.of(
            "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
            "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
            "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory");

    private ForeignConfigKeys() {}

    /**
     * Returns true if an unknown key may stem from a file of Kafka or its plug-ins. Returns false for a likely typo in
     * a key of Tailrace or of security.
     *
     * @param closest the most similar supported key, if any
     */
    static boolean mayBeOfKafka(String name, Optional<String> closest) {
        return !OWN.matcher(name).matches()
                && closest.map(meant -> KafkaConfigKeys.isKnown(meant)
                                && protection(meant).isEmpty())
                        .orElse(true);
    }

    /** Returns the reason why a Kafka key has no effect, if it is safe to ignore. */
    static Optional<String> harmless(String name, String value) {
        boolean isDefault = value.isBlank() || DEFAULT_CLASSES.contains(value.strip());
        return harmless(name)
                .or(() -> KafkaConfigKeys.isKnown(name) && isDefault
                        ? Optional.of("it has the default value")
                        : Optional.empty());
    }

    private static Optional<String> harmless(String name) {
        Optional<String> plain = ListenerConfigKeys.plain(name);
        if (plain.isPresent()) {
            return ListenerConfigKeys.withoutMechanism(name).isPresent()
                    ? Optional.empty()
                    : why(HARMLESS, plain.get());
        }
        return why(HARMLESS, name)
                .or(() -> KafkaConfigKeys.isKnown(name) && protection(name).isEmpty()
                        ? Optional.of("it has no counterpart here")
                        : Optional.empty());
    }

    /** Returns true for a listener's prefix before a key that Kafka reads only for the whole node, and that is no security key. */
    static boolean hasIgnoredPrefix(String name) {
        return ListenerConfigKeys.plain(name)
                .filter(key -> KafkaConfigKeys.isKnown(key) && protection(key).isEmpty())
                .filter(key ->
                        SecurityConfig.KEYS.stream().noneMatch(it -> it.name().equals(key)))
                .isPresent();
    }

    /** Returns the reason why a security key is unsupported, if it is one. */
    static Optional<String> protection(String name) {
        return why(PROTECTION, name);
    }

    private static Optional<String> why(List<Family> families, String name) {
        return families.stream()
                .filter(family -> family.names().matcher(name).matches())
                .findFirst()
                .map(Family::why);
    }
}
