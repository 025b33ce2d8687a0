// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.debug;

import io.tailrace.broker.config.ResolvedValues;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.ConfigSchema;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;

/**
 * Keeps the secrets of a node's settings out of a bundle. A setting's value is shown only if its key is known to be no
 * secret. The node does not log secrets; they are also removed from its lines in case a library has quoted one.
 */
final class SecretFilter {

    static final String HIDDEN = "[hidden]";

    /** Shorter text also occurs in a line's own words. */
    private static final int MIN_SECRET_CHARS = 4;

    /** A secret up to this length can be part of a name by chance. A gap in a known name would reveal it, so the name stays. */
    private static final int MAX_WORD_CHARS = 15;

    /** Finds secrets among the keys that have no definition, and the names that belong to a secret. */
    private static final Pattern SECRET_NAME = Pattern.compile("password|secret|jaas|access\\.key");

    /** The prefix of a listener's own setting, then optionally that of a SASL mechanism. */
    private static final Pattern LISTENER_PREFIX =
            Pattern.compile("^listener\\.name\\.[^.]+\\.([^.]+\\.(?=sasl\\.|connections\\.))?");

    private static final Pattern JAAS_SECRET =
            Pattern.compile("(?i)(?:password|secret|user_[^\\s=]*)\\s*=\\s*(?:\"((?:[^\"\\\\]|\\\\.)*+)\"|([^\\s;]+))");
    private static final Pattern LOGIN_IN_URL = Pattern.compile("(?<=://)[^/\\s]+@");
    private static final Pattern QUERY_IN_URL = Pattern.compile("(?<=://)([^\\s?]*+\\?)\\S+");

    private final ConfigLayers layers;
    private final ResolvedValues resolved;

    /** The longest come first, so that no part of one remains. */
    private final List<String> secrets;

    SecretFilter(ConfigLayers layers, ResolvedValues resolved) {
        this.layers = layers;
        this.resolved = resolved;
        Stream<String> configured = Stream.of(layers.statics(), layers.dynamicDefaults(), layers.dynamic())
                .flatMap(layer -> layer.entrySet().stream())
                .filter(setting -> isSecret(setting.getKey()))
                .map(Map.Entry::getValue);
        this.secrets = Stream.concat(configured, resolved.texts().values().stream())
                .flatMap(SecretFilter::pieces)
                .map(String::strip)
                .filter(it -> it.length() >= MIN_SECRET_CHARS)
                .distinct()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
    }

    /** Returns the value, and the parts that may be quoted alone: items of a list, lines of a key, passwords of a login. */
    private static Stream<String> pieces(String value) {
        Stream<String> passwords =
                JAAS_SECRET.matcher(value).results().map(it -> it.group(1) != null ? it.group(1) : it.group(2));
        return Stream.concat(Stream.concat(Stream.of(value), Stream.of(value.split("[,\r\n]"))), passwords);
    }

    private Optional<ConfigKey> key(String name) {
        ConfigSchema keys = layers.broker();
        return keys.key(name).or(() -> keys.key(LISTENER_PREFIX.matcher(name).replaceFirst("")));
    }

    private boolean isSecret(String name) {
        return key(name).filter(ConfigSchema::sensitive).isPresent()
                || SECRET_NAME.matcher(name).find();
    }

    /** Returns the settings that differ from the defaults, by their source. */
    String settings() {
        return section("The node's file, environment and options", layers.statics())
                + section("Set at run time for all nodes", layers.dynamicDefaults())
                + section("Set at run time for this node", layers.dynamic());
    }

    private String section(String title, Map<String, String> settings) {
        StringBuilder text = new StringBuilder("# ").append(title).append('\n');
        new TreeMap<>(settings).forEach((name, value) -> {
            boolean isShown =
                    key(name).isPresent() && !isSecret(name) && !resolved.keys().contains(name);
            text.append(name)
                    .append('=')
                    .append(isShown ? hideIn(value) : HIDDEN)
                    .append('\n');
        });
        return text.append('\n').toString();
    }

    /** Returns the text without the node's secrets, and without the logins and queries of URLs. */
    String hideIn(String text) {
        String hidden = text;
        for (String secret : secrets) {
            hidden = secret.length() > MAX_WORD_CHARS
                    ? hidden.replace(secret, HIDDEN)
                    : hidden.replaceAll("(?<!\\w[-.]?)" + Pattern.quote(secret) + "(?![-.]?\\w)", HIDDEN);
        }
        hidden = LOGIN_IN_URL.matcher(hidden).replaceAll(HIDDEN + "@");
        return QUERY_IN_URL.matcher(hidden).replaceAll("$1" + HIDDEN);
    }
}
