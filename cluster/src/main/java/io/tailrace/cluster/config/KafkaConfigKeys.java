// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * All broker keys of Apache Kafka 4.4, including those without effect here, with their types and bounds and whether
 * they are dynamic. They are all accepted, so that tools and files that set them keep working. The keys have no
 * defaults.
 *
 * <p>A key with a listener prefix, {@code listener.name.NAME.KEY}, is validated like the plain key.
 */
public final class KafkaConfigKeys {

    /** When a key can be set. */
    enum Scope {
        /** Only before the node starts. */
        START,
        /** At run time, for one node or all. */
        CLUSTER,
        /** At run time, for one node. */
        NODE
    }

    private static final String TABLE = "kafka-broker-keys.txt";
    private static final String NO_EFFECT = "Known to Kafka; does nothing here.";
    private static final Map<String, String> DOCS = Map.of(
            "leader.replication.throttled.rate",
            "Bytes per second that are sent to the replicas in the topics' lists that are not in sync.",
            "follower.replication.throttled.rate",
            "Bytes per second that are copied by the replicas in the topics' lists that are not in sync.",
            "replica.alter.log.dirs.io.max.bytes.per.second",
            "Bytes per second that a node copies between its log directories.",
            "max.connection.creation.rate",
            "Connections a second that may come to the node, or to one of its listeners.");

    /** Matches a key with a listener prefix. The rest may begin with the name of a SASL mechanism. */
    private static final Pattern LISTENER_KEY = Pattern.compile("listener\\.name\\.[^.]+\\.(.+)");

    private static final Pattern MECHANISM_KEY =
            Pattern.compile("[a-z0-9-]+\\.(sasl\\.jaas\\.config|sasl\\.login\\.class|connections\\.max\\.reauth\\.ms"
                    + "|sasl\\.(server|login)\\.callback\\.handler\\.class)");

    /** The listener keys that can also be set cluster-wide. */
    private static final Set<String> LISTENER_LIMITS =
            Set.of("max.connections", "max.connection.creation.rate", "num.network.threads");

    /** Matches the keystore and truststore keys, which can be changed at run time only for a single listener. */
    private static final Pattern STORES = Pattern.compile("ssl\\.(key\\.password|(keystore|truststore)\\..+)");

    private static final Map<String, Scope> SCOPES = new HashMap<>();

    /** The key definitions, without listener prefixes. */
    static final ConfigSchema SCHEMA = ConfigSchema.of(read());

    private KafkaConfigKeys() {}

    /** Returns true if Kafka has such a key, for the node or for one listener. */
    public static boolean isKnown(String name) {
        return SCOPES.containsKey(plain(name));
    }

    /** Returns true if Kafka has such a key, and the value has its type and is within its bounds. */
    public static boolean accepts(String name, String value) {
        try {
            return isKnown(name) && SCHEMA.parse(plain(name), value) != null;
        } catch (ConfigException e) {
            return false;
        }
    }

    /** Returns true if Kafka allows the key to be set at run time. */
    public static boolean isDynamic(String name) {
        return isOfListener(name)
                ? isKnown(name) && (isOfMechanism(name) || scope(name) != Scope.START)
                : SCOPES.getOrDefault(name, Scope.START) != Scope.START;
    }

    /** Returns true if the key can be set at run time only for a single node, not cluster-wide. */
    static boolean isForOneNode(String name) {
        return isOfListener(name) ? !LISTENER_LIMITS.contains(plain(name)) : scope(name) == Scope.NODE;
    }

    /** Returns true if the key can be set at run time only for a single listener. */
    static boolean isForOneListener(String name) {
        return STORES.matcher(name).matches();
    }

    public static boolean isOfListener(String name) {
        return LISTENER_KEY.matcher(name).matches();
    }

    private static boolean isOfMechanism(String name) {
        Matcher own = LISTENER_KEY.matcher(name);
        return own.matches() && MECHANISM_KEY.matcher(own.group(1)).matches();
    }

    /** Returns the definition of a key, which may have a listener prefix. */
    static Optional<ConfigKey> key(String name) {
        return SCHEMA.key(plain(name));
    }

    private static Scope scope(String name) {
        return SCOPES.getOrDefault(plain(name), Scope.START);
    }

    /** Strips the listener and mechanism prefixes. */
    private static String plain(String name) {
        Matcher own = LISTENER_KEY.matcher(name);
        String key = own.matches() ? own.group(1) : name;
        Matcher mechanism = MECHANISM_KEY.matcher(key);
        return own.matches() && mechanism.matches() ? mechanism.group(1) : key;
    }

    private static ConfigDef read() {
        ConfigDef keys = new ConfigDef();
        try (InputStream table = KafkaConfigKeys.class.getResourceAsStream(TABLE)) {
            if (table == null) {
                throw new IllegalStateException(TABLE + " is missing from the program");
            }
            BufferedReader lines = new BufferedReader(new InputStreamReader(table, StandardCharsets.UTF_8));
            lines.lines().filter(line -> !line.startsWith("#")).forEach(line -> define(line.split(" "), keys));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
        return keys;
    }

    private static void define(String[] columns, ConfigDef keys) {
        String name = columns[0];
        Type type = Type.valueOf(columns[2]);
        SCOPES.put(name, Scope.valueOf(columns[1].toUpperCase(Locale.ROOT)));
        keys.define(
                name,
                type,
                ConfigDef.NO_DEFAULT_VALUE,
                allowed(type, List.of(columns).subList(3, columns.length)),
                Importance.LOW,
                DOCS.getOrDefault(name, NO_EFFECT));
    }

    private static @Nullable Validator allowed(Type type, List<String> numbers) {
        if (numbers.isEmpty()) {
            return null;
        }
        if (type == Type.STRING) {
            return ValidString.in(numbers.toArray(String[]::new));
        }
        Number min = number(type, numbers.getFirst());
        return numbers.size() == 1 ? atLeast(min) : between(min, number(type, numbers.getLast()));
    }

    private static Number number(Type type, String text) {
        return type == Type.DOUBLE ? (Number) Double.valueOf(text) : (Number) Long.valueOf(text);
    }
}
