// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.smallrye.config.ConfigValue;
import io.smallrye.config.EnvConfigSource;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfig;
import io.smallrye.config.SmallRyeConfigBuilder;
import io.tailrace.cli.text.ConfigReferences;
import io.tailrace.cli.text.DidYouMean;
import io.tailrace.cluster.config.KafkaConfigKeys;
import io.tailrace.cluster.config.KafkaConfigPolicy;
import io.tailrace.protocol.tls.TlsStores;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.microprofile.config.spi.ConfigSource;

/**
 * Builds a {@link BrokerConfig} from layers. In increasing priority they are the defaults, a file, the environment and
 * the command line.
 *
 * <p>An instance is used once, by one thread.
 */
public final class ConfigLoader {

    private static final String PREFIX = "TAILRACE_";

    /** Enables Kafka's environment variables. The container image sets it. */
    private static final String KAFKA_VARIABLES = "TAILRACE_KAFKA_VARIABLES";

    /** Variables for the launcher, the client commands and the test kit, which are not broker settings. */
    private static final Set<String> LAUNCHER = Set.of(
            "TAILRACE_JVM_OPTS",
            "TAILRACE_HOME",
            "TAILRACE_CONFIG",
            "TAILRACE_HEAP",
            "TAILRACE_DIRECT_MEMORY",
            "TAILRACE_LOG_LEVEL",
            "TAILRACE_SERVER",
            "TAILRACE_PROFILE",
            "TAILRACE_PASSWORD",
            "TAILRACE_SOURCE_PASSWORD",
            "TAILRACE_JAVA_HOME",
            KAFKA_VARIABLES);

    private static final int FILE = 100;
    private static final int KAFKA_ENVIRONMENT = 150;
    private static final int ENVIRONMENT = 200;
    private static final int OVERRIDES = 300;
    private static final int RESOLVED = 350;
    private static final int RUN_TIME = 400;
    private static final int FOUND = 500;

    private static final String FROM_KAFKA_VARIABLES = "the environment (KAFKA_ variables)";

    private static final String FROM_OVERRIDES = "--override";
    private static final String FROM_LOADED = "the node's configuration";

    /** The source name of dynamic settings, for messages. */
    static final String AT_RUN_TIME = "kafka-configs.sh";

    /** Keys that are dynamic in Kafka, but that Tailrace reads only at startup. */
    private static final Set<String> READ_AT_START = Set.of(
            "producer.id.expiration.ms",
            "group.consumer.assignment.interval.ms",
            "group.share.assignment.interval.ms",
            "group.streams.assignment.interval.ms");

    private final List<ConfigSource> sources = new ArrayList<>();
    private final Map<String, String> written = new TreeMap<>();
    private final Set<String> files = new HashSet<>();
    private final List<String> fileWarnings = new ArrayList<>();

    /** The variable that has set each key, if any. */
    private final Map<String, String> variableOf = new HashMap<>();

    private Map<String, String> environment = System.getenv();
    private ResolvedValues resolved = ResolvedValues.NONE;
    private Map<String, TlsStores> stores = Map.of();
    private boolean inContainer;

    /**
     * Reads a properties file, Tailrace's own or a Kafka {@code server.properties}.
     *
     * @throws ConfigException if it cannot be read
     */
    public ConfigLoader file(Path file) {
        files.add(file.toString());
        return add(PropertiesFile.read(file, fileWarnings::add), file.toString(), FILE);
    }

    /**
     * Adds the variables that begin with {@code TAILRACE_}; {@code TAILRACE_LOG_DIRS} sets {@code log.dirs}. In the
     * container image, the {@code KAFKA_} variables of Kafka's images apply too, with lower priority.
     */
    public ConfigLoader environment(Map<String, String> variables) {
        environment = variables;
        if (readsKafkaVariables(variables)) {
            inContainer = true;
            variableOf.putAll(KafkaVariables.byKey(variables.keySet()));
            add(KafkaVariables.keys(variables), FROM_KAFKA_VARIABLES, KAFKA_ENVIRONMENT);
        }
        Map<String, String> ours = new HashMap<>();
        Map<String, String> names = KnownConfigKeys.variables();
        variables.forEach((variable, value) -> {
            if (variable.startsWith(PREFIX)
                    && !LAUNCHER.contains(variable)
                    && !KafkaVariables.isOfAService(variable, value)) {
                ours.put(variable.substring(PREFIX.length()), value);
                String name = names.getOrDefault(variable, Key.nameLike(variable));
                written.put(name, "the environment (" + variable + ")");
                variableOf.put(name, variable);
            }
        });
        sources.add(new EnvConfigSource(ours, ENVIRONMENT));
        return this;
    }

    /** Returns true if the node accepts the variables of Kafka's images, as it does in Tailrace's image. */
    public static boolean readsKafkaVariables(Map<String, String> variables) {
        return Boolean.parseBoolean(variables.get(KAFKA_VARIABLES));
    }

    /** Adds the highest static layer: {@code --override key=value}, or the settings of an embedding program. */
    public ConfigLoader overrides(Map<String, String> values) {
        return add(values, FROM_OVERRIDES, OVERRIDES);
    }

    /** Adds the static settings of an earlier load, whose names are checked and whose references are resolved. */
    ConfigLoader loaded(BrokerConfig config, Map<String, TlsStores> loadedStores) {
        stores = loadedStores;
        resolved = config.resolved();
        inContainer = config.http().inContainer();
        return add(config.explicit(), FROM_LOADED, OVERRIDES);
    }

    /** Adds the dynamic settings, which override all other layers. */
    ConfigLoader runTime(Map<String, String> values) {
        return add(values, AT_RUN_TIME, RUN_TIME);
    }

    private ConfigLoader add(Map<String, String> values, String source, int ordinal) {
        sources.add(new PropertiesConfigSource(values, source, ordinal));
        values.keySet().forEach(name -> written.put(name, source));
        return this;
    }

    /**
     * Reads and checks everything.
     *
     * @throws ConfigException naming every key that is unknown or has a value that is not allowed
     */
    public BrokerConfig load() {
        resolveReferences();
        if (inContainer) {
            matchListeners();
        }
        return read();
    }

    /**
     * Checks the name and the value of each key by itself, for a machine that lacks the node's files. It resolves no
     * reference.
     *
     * @return the warnings
     * @throws ConfigException naming every key that is unknown or has a value that is not allowed
     */
    public List<String> checkKeys() {
        SmallRyeConfig layered = layered();
        Settings settings = new Settings(name -> find(layered, name));
        List<String> values = written.keySet().stream().map(settings::text).toList();
        written.keySet().removeIf(name -> isReferencedVariable(name, values));
        fileWarnings.forEach(settings::warning);
        checkNames(settings);
        for (String name : written.keySet()) {
            if (!ConfigReferences.isIn(settings.text(name))) {
                KnownConfigKeys.find(name).ifPresent(settings::explicit);
            }
        }
        if (!settings.problems().isEmpty()) {
            throw new ConfigException(settings.problems());
        }
        return settings.warnings();
    }

    private BrokerConfig read() {
        SmallRyeConfig layered = layered();
        Settings settings = new Settings(name -> find(layered, name), stores);
        if (find(layered, NodeConfig.ID.name())
                .filter(id -> id.value().strip().equals("-1"))
                .isPresent()) {
            add(Map.of(NodeConfig.ID.name(), ownNumber(settings)), "the number of this node", FOUND);
            return read();
        }
        fileWarnings.forEach(settings::warning);
        checkNames(settings);
        StorageConfig storage = StorageConfig.from(settings);
        BackupConfigKeys.from(settings, storage);
        RemoteStorageConfigKeys.check(settings, storage);
        ListenersConfig listeners = ListenersConfig.from(settings);
        HttpConfig http = HttpConfig.from(settings, listeners.bound(), inContainer);
        List<ListenerAddress> all = new ArrayList<>(listeners.bound());
        all.add(http.webSocketListener());
        TopicConfig topics = TopicConfig.from(settings);
        NodeConfig node = NodeConfig.from(settings);
        NetworkConfig network = NetworkConfig.from(settings, all);
        ClusterConfig cluster = ClusterConfig.from(settings, listeners.bound());
        SecurityConfig security = SecurityConfig.from(
                settings,
                Stream.concat(all.stream(), http.browserPort().stream()).toList());
        warnOfUnreadListenerKeys(settings);
        BrokerConfig config = new BrokerConfig(
                node,
                listeners,
                network,
                storage,
                topics,
                GroupConfig.from(settings, topics),
                TransactionConfig.from(settings),
                FetchConfig.from(settings),
                MetadataConfig.from(settings, storage),
                cluster,
                http,
                security,
                explicit(layered, settings),
                resolved,
                resolved.hideIn(settings.warnings()));
        if (config.cluster().isClustered()) {
            config.listeners().refuseUnknownPorts(settings);
        } else if (!config.node().stores()) {
            settings.problem("node.storage=none needs other nodes that store: set cluster.listener and"
                    + " controller.quorum.bootstrap.servers");
        }
        if (!settings.problems().isEmpty()) {
            throw new ConfigException(resolved.hideIn(settings.problems()));
        }
        return config;
    }

    /**
     * Resolves the references in the static settings. It rejects those in dynamic settings, because a client could
     * otherwise read the node's files and variables.
     */
    private void resolveReferences() {
        SmallRyeConfig layered = layered();
        Map<String, String> values = new TreeMap<>();
        written.forEach((name, source) -> {
            String value = layered.getConfigValue(name).getValue();
            if (value != null && !source.equals(FROM_LOADED)) {
                values.put(name, value);
            }
        });
        ConfigReferences references = new ConfigReferences(values, environment);
        List<String> problems = new ArrayList<>();
        Map<String, String> replaced = new HashMap<>();
        values.forEach((name, value) -> {
            String source = written.get(name);
            if (!ConfigReferences.isIn(value) || isReferencedVariable(name, values.values())) {
                return;
            } else if (AT_RUN_TIME.equals(source)) {
                problems.add(name + " from " + source + ": " + KafkaConfigPolicy.NO_REFERENCES);
                return;
            }
            try {
                replaced.put(name, references.resolve(value));
            } catch (IllegalArgumentException e) {
                problems.add(name + " from " + source + ": " + e.getMessage());
            }
        });
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        if (!replaced.isEmpty()) {
            written.keySet().removeIf(name -> isReferencedVariable(name, values.values()));
            sources.add(new PropertiesConfigSource(replaced, "config providers", RESOLVED));
            Set<String> keys = new HashSet<>(replaced.keySet());
            replaced.keySet().forEach(name -> keys.add(KnownConfigKeys.ALIASES.getOrDefault(name, name)));
            resolved = new ResolvedValues(Set.copyOf(keys), references.resolved());
        }
    }

    /** Returns true if the key is only the name of a variable that a reference reads, such as KAFKA_SECRET. */
    private boolean isReferencedVariable(String name, Collection<String> values) {
        String variable = variableOf.get(name);
        return variable != null
                && KnownConfigKeys.find(name).isEmpty()
                && !KafkaConfigKeys.isKnown(name)
                && values.stream().anyMatch(value -> value.contains(":" + variable + "}"));
    }

    private static String ownNumber(Settings settings) {
        try {
            return Integer.toString(
                    NodeNumber.find(StorageConfig.from(settings).dirs(), NodeConfig.stores(settings), NodeNumber.SYSTEM)
                            .orElseThrow(() -> new IOException("no name of this machine has a number")));
        } catch (IOException unknown) {
            throw new ConfigException(List.of("node.id = -1: " + unknown.getMessage() + "; set node.id to a number"));
        }
    }

    private SmallRyeConfig layered() {
        return new SmallRyeConfigBuilder().withSources(sources).build();
    }

    /** As in Kafka's images, adapts {@code listeners} if only {@code advertised.listeners} is set, and vice versa. */
    private void matchListeners() {
        ConfigValue bound = withWrittenOrdinal(ListenersConfig.LISTENERS.name());
        ConfigValue advertised = withWrittenOrdinal(ListenersConfig.ADVERTISED.name());
        if (advertised.getSourceOrdinal() == KAFKA_ENVIRONMENT && bound.getSourceOrdinal() < KAFKA_ENVIRONMENT) {
            String usual = Objects.requireNonNullElse(bound.getValue(), ListenersConfig.LISTENERS.fallback());
            KafkaVariables.listeners(advertised.getValue(), usual)
                    .ifPresent(derived ->
                            add(Map.of(ListenersConfig.LISTENERS.name(), derived), FROM_KAFKA_VARIABLES, FOUND));
        } else if (advertised.getSourceOrdinal() == FILE && bound.getSourceOrdinal() > FILE) {
            String fitting = KafkaVariables.advertised(advertised.getValue(), bound.getValue());
            add(Map.of(ListenersConfig.ADVERTISED.name(), fitting), FROM_KAFKA_VARIABLES, FOUND);
        }
    }

    /** Returns a key's resolved value, with the ordinal of the layer in which the operator wrote it. */
    private ConfigValue withWrittenOrdinal(String name) {
        return new SmallRyeConfigBuilder()
                .withSources(sources.stream()
                        .filter(source -> source.getOrdinal() != RESOLVED)
                        .toList())
                .build()
                .getConfigValue(name)
                .withValue(layered().getConfigValue(name).getValue());
    }

    /** Rejects unknown keys, and warns about Kafka's keys that have no effect here. */
    private void checkNames(Settings settings) {
        // Group keys by reason: a Kafka file has many, and one line for each would hide important warnings.
        Map<String, List<String>> idle = new LinkedHashMap<>();
        written.forEach((name, source) -> {
            if (source.equals(AT_RUN_TIME) && READ_AT_START.contains(name)) {
                settings.warning(name + " from " + source
                        + " does nothing: it is read when the node starts, from the node's own configuration");
            }
            if (KnownConfigKeys.find(name).isPresent()
                    || source.equals(FROM_LOADED)
                    || (name.startsWith(ConfigReferences.PROVIDERS) && !source.equals(AT_RUN_TIME))
                    || ListenersConfig.marksControllerListener(settings, name)
                    || ListenerConfigKeys.isSupported(name)) {
                return;
            }
            Optional<String> protection = ForeignConfigKeys.protection(name);
            Optional<String> harmless = ForeignConfigKeys.harmless(name, settings.text(name));
            Optional<String> ofListener = ListenerConfigKeys.withoutMechanism(name);
            if (harmless.isPresent()) {
                idle.computeIfAbsent(" from " + source + " %s nothing: " + harmless.get(), alike -> new ArrayList<>())
                        .add(name);
            } else if (ForeignConfigKeys.hasIgnoredPrefix(name)) {
                String text = name + " from " + source + " does nothing: as in Kafka, it works only without the prefix";
                if (source.equals(AT_RUN_TIME)) {
                    settings.problem(text);
                } else {
                    settings.warning(text);
                }
            } else if (ofListener.isPresent()) {
                settings.problem(name + " from " + source + ": it cannot be set for one mechanism; did you mean "
                        + ofListener.get() + "?");
            } else if (name.startsWith("http.ssl.")) {
                settings.problem(
                        name + " from " + source + ": there is no such key; did you mean listener.name." + name + "?");
            } else if (protection.isPresent()) {
                settings.problem(
                        name + " from " + source + ": " + protection.get() + "; remove the key to run without it");
            } else {
                Optional<String> closest = DidYouMean.closest(name, KnownConfigKeys.names());
                String unknown = name + " from " + source + ": there is no such key"
                        + closest.map(meant -> "; did you mean " + meant + "?")
                                .orElse("; conf/tailrace.properties lists them all");
                if (source.equals(FROM_KAFKA_VARIABLES)
                        || (files.contains(source) && ForeignConfigKeys.mayBeOfKafka(name, closest))) {
                    settings.warning(unknown); // Kafka ignores unknown names, so files for it often have some
                } else {
                    settings.problem(unknown);
                }
            }
        });
        idle.forEach((reason, names) -> settings.warning(String.join(", ", names)
                + reason.replace("%s nothing", names.size() == 1 ? "does nothing" : "do nothing")));
    }

    /** Warns of keys that no listener has read. A typo in a listener's name may leave that listener without a protection. */
    private void warnOfUnreadListenerKeys(Settings settings) {
        Map<String, List<String>> bySource = new TreeMap<>();
        written.forEach((name, source) -> {
            if (ListenerConfigKeys.isSupported(name)
                    && !settings.wasRead(name)
                    && !ListenerConfigKeys.isScramModule(name)
                    && !source.equals(FROM_LOADED)) {
                bySource.computeIfAbsent(source, first -> new ArrayList<>()).add(name);
            }
        });
        bySource.forEach((source, names) -> settings.warning(String.join(", ", names) + " from " + source
                + (names.size() == 1 ? " does" : " do")
                + " nothing: no open listener has that name in lower case, with that protocol and mechanism"));
    }

    private Optional<Settings.Origin> find(SmallRyeConfig layered, String name) {
        ConfigValue value = layered.getConfigValue(name);
        if (value.getValue() != null) {
            return Optional.of(
                    new Settings.Origin(value.getValue(), written.getOrDefault(name, value.getSourceName())));
        }
        return KnownConfigKeys.ALIASES.entrySet().stream()
                .filter(alias -> alias.getValue().equals(name))
                .findFirst()
                .flatMap(alias -> find(layered, alias.getKey()));
    }

    /** Returns all keys that were set, including those without effect here, so that DescribeConfigs reports them. */
    private Map<String, String> explicit(SmallRyeConfig layered, Settings settings) {
        Stream<String> others = written.keySet().stream()
                .filter(name -> KnownConfigKeys.find(name).isEmpty());
        return Stream.concat(KnownConfigKeys.names().stream(), others)
                .filter(name -> find(layered, name).isPresent())
                .collect(Collectors.toUnmodifiableMap(name -> name, settings::text));
    }
}
