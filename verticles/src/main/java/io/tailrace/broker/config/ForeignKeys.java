// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.KafkaKeys;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keys of Kafka that do nothing here, so that a {@code server.properties} can be used as it is.
 *
 * <p>Most are tuning or parts of another design: they cost one warning. A key that asks for protection which is not there must not be passed
 * over so lightly: the broker would run open while its operator believes it closed. It stops the start.
 */
final class ForeignKeys {

    /** Keys alike, and why they do nothing. */
    private record Family(Pattern names, String why) {

        static Family of(String names, String why) {
            return new Family(Pattern.compile(names), why);
        }
    }

    private static final String OWN_THREADS = "Tailrace has event loops and shards instead of thread pools";

    private static final List<Family> HARMLESS = List.of(
            Family.of("sasl\\.kerberos\\..*", "a node checks tickets with its keytab, and needs no ticket of its own"),
            Family.of(
                    "sasl\\.(login|oauthbearer)\\..*|sasl\\.client\\..*|sasl\\.server\\.max\\.receive\\.size",
                    "users log in with SCRAM or PLAIN, which it does not concern"),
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
                    "the log store looks after this by itself"),
            Family.of(
                    "(broker\\.(heartbeat|session)|initial\\.broker|unclean\\.leader|auto\\.leader|leader\\.imbalance|replica)\\..*",
                    "this is not to be set here: the program has a fixed value"),
            Family.of(
                    "(inter\\.broker|security\\.inter\\.broker)\\..*|sasl\\.mechanism\\.(inter\\.broker|controller)\\.protocol"
                            + "|ssl\\.endpoint\\.identification\\.algorithm|broker\\.id\\.generation\\.enable|reserved\\.broker\\.max\\.id",
                    "nodes find and reach one another in another way"),
            Family.of("(group|share|streams)\\..*|offsets\\..*", "this part of group coordination is not there"),
            Family.of("transaction.*|transactional.*|producer\\.id\\..*", "this part of transactions is not there"),
            Family.of("remote\\..*|rlmm\\..*", "there is no tiered storage"),
            Family.of(
                    "metrics?\\..*|kafka\\.metrics\\..*|auto\\.include\\.jmx\\.reporter|telemetry\\..*|client\\.metrics\\..*",
                    "metrics are served at /metrics, and by JMX if JMX_PORT is set"),
            Family.of(
                    "(.*\\.)?purgatory\\..*|fetch\\.purgatory.*|delete\\.records\\.purgatory.*|producer\\.purgatory.*",
                    "waiting requests wait in another way"),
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
                    "this part of TLS and SASL is not there"),
            Family.of(
                    "(authorizer\\..*|principal\\..*|delegation\\..*|early\\.authorizer\\..*|security\\.providers)",
                    "this part of access control is not there"),
            Family.of("(create\\.topic|alter\\.config)\\.policy\\.class\\.name", "classes of others cannot be loaded"));

    private static final Pattern OF_LISTENER = Pattern.compile("listener\\.name\\.[^.]+\\.(.+)");

    private ForeignKeys() {}

    /** Why a key of Kafka does nothing, where that does no harm. */
    static Optional<String> harmless(String name) {
        Matcher ofListener = OF_LISTENER.matcher(name);
        if (ofListener.matches()) {
            return ofListener.group(1).equals("max.connections")
                    ? Optional.of("max.connections counts for all listeners together")
                    : why(HARMLESS, ofListener.group(1));
        }
        return why(HARMLESS, name)
                .or(() -> KafkaKeys.isKnown(name) && protection(name).isEmpty()
                        ? Optional.of("it has no counterpart here")
                        : Optional.empty());
    }

    /** Which protection a key asks for that cannot be given. */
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
