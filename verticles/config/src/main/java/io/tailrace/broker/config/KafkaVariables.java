// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cli.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Translates the environment variables of Kafka's images: {@code KAFKA_LOG_DIRS} sets {@code log.dirs}. A double
 * underscore becomes an underscore, and a triple one a hyphen. {@code CLUSTER_ID} sets {@code cluster.id}.
 */
final class KafkaVariables {

    private static final String PREFIX = "KAFKA_";

    /** The additional prefix of Bitnami's images. */
    private static final String CFG = "CFG_";

    /** Variables for scripts and the JVM, which are not broker settings. */
    private static final Pattern NOT_KEYS =
            Pattern.compile("KAFKA_((.*_)?OPTS|HOME|VERSION|JMX_.*|.*LOG4J_.*|ENABLE_KRAFT)");

    /** The variables for a new cluster's id: that of Apache's and Confluent's images, and that of Bitnami's. */
    private static final Set<String> CLUSTER_IDS = Set.of("CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID");

    /** Keys whose value names a file in {@link #SECRETS}: a store, or a file with its password. */
    private static final Pattern SECRET_FILE =
            Pattern.compile("(ssl\\.(?:key|keystore|truststore)\\.)(filename|credentials)");

    private static final Path SECRETS = Path.of("/etc/kafka/secrets");

    /** Variables that Kubernetes sets in each container for every service: for one named kafka, {@code KAFKA_PORT} and more. */
    private static final Pattern OF_A_SERVICE =
            Pattern.compile(".*_(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_.*)?)");

    private KafkaVariables() {}

    /** Returns true if Kubernetes set the variable, rather than the operator. */
    static boolean isOfAService(String variable, String value) {
        return OF_A_SERVICE.matcher(variable).matches() || variable.endsWith("_PORT") && value.contains("://");
    }

    /**
     * Returns the settings under their current key names.
     *
     * @throws ConfigException if a password file is unreadable
     */
    static Map<String, String> keys(Map<String, String> variables) {
        Map<String, String> keys = new TreeMap<>();
        // Sorted, so that ssl.keystore.location and ssl.keystore.password override the filename and credentials
        // variables.
        new TreeMap<>(variables).forEach((variable, value) -> {
            if (CLUSTER_IDS.contains(variable)) {
                keys.put(MetadataConfig.CLUSTER_ID.name(), value);
            } else if (variable.startsWith(PREFIX)
                    && !NOT_KEYS.matcher(variable).matches()
                    && !isOfAService(variable, value)) {
                String key = key(variable);
                Matcher secret = SECRET_FILE.matcher(key);
                if (!secret.matches()) {
                    keys.put(KnownConfigKeys.ALIASES.getOrDefault(key, key), value);
                } else if (secret.group(2).equals("filename")) {
                    keys.put(
                            secret.group(1) + "location", SECRETS.resolve(value).toString());
                } else {
                    keys.put(secret.group(1) + "password", password(variable, SECRETS.resolve(value)));
                }
            }
        });
        return keys;
    }

    /** Returns the names of Kafka's variables by their keys. */
    static Map<String, String> byKey(Set<String> variables) {
        return variables.stream()
                .filter(variable -> variable.startsWith(PREFIX))
                .collect(Collectors.toMap(KafkaVariables::key, variable -> variable, (first, second) -> first));
    }

    private static String password(String variable, Path file) {
        try {
            return TextFile.read(file).text().replaceFirst("[\r\n]+$", "");
        } catch (IOException unreadable) {
            throw new ConfigException(
                    List.of(variable + " names the file " + file + ", which cannot be read: " + unreadable));
        }
    }

    /**
     * Derives {@code listeners} if only {@code KAFKA_ADVERTISED_LISTENERS} is set: the same ports, on every interface.
     *
     * @param bound the current value of {@code listeners}
     * @return empty if {@code bound} already covers all advertised listeners
     */
    static Optional<String> listeners(String advertised, String bound) {
        Set<String> served =
                Key.split(bound).stream().map(KafkaVariables::onEveryInterface).collect(Collectors.toSet());
        List<String> needed = Key.split(advertised).stream()
                .map(KafkaVariables::onEveryInterface)
                .toList();
        return served.containsAll(needed) ? Optional.empty() : Optional.of(String.join(",", needed));
    }

    /** Returns the advertised addresses whose listener exists in {@code bound}. */
    static String advertised(String advertised, String bound) {
        Set<String> names = Key.split(bound).stream().map(KafkaVariables::name).collect(Collectors.toSet());
        return Key.split(advertised).stream()
                .filter(address -> names.contains(name(address)))
                .collect(Collectors.joining(","));
    }

    private static String onEveryInterface(String address) {
        return address.replaceFirst("://.*:", "://0.0.0.0:");
    }

    private static String name(String address) {
        return address.replaceFirst("://.*", "").toUpperCase(Locale.ROOT);
    }

    private static String key(String variable) {
        String name = variable.substring(PREFIX.length());
        return (name.startsWith(CFG) ? name.substring(CFG.length()) : name)
                .toLowerCase(Locale.ROOT)
                .replace("___", "-")
                .replace("__", "\0")
                .replace('_', '.')
                .replace('\0', '_');
    }
}
