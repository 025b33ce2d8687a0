// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigLoader;
import io.tailrace.broker.kafkatools.KafkaConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/** The options that give a command its configuration. */
final class ConfigOptions {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigOptions.class);

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description =
                    "properties file, Tailrace's or Kafka's; else $$TAILRACE_CONFIG, else conf/tailrace.properties of"
                            + " the installation")
    private @Nullable Path file;

    @Option(
            names = {"-o", "--override"},
            paramLabel = "KEY=VALUE",
            description = "sets a key, overriding file and environment; can be repeated")
    private Map<String, String> overrides = new LinkedHashMap<>();

    /** For picocli, which sets the fields. */
    ConfigOptions() {}

    ConfigOptions(@Nullable Path file, Map<String, String> overrides) {
        this.file = file;
        this.overrides = overrides;
    }

    @Nullable
    Path file() {
        return file;
    }

    Map<String, String> overrides() {
        return overrides;
    }

    /**
     * Loads the configuration from the file, the environment and the overrides.
     *
     * @throws io.tailrace.broker.config.ConfigException if it is invalid
     */
    BrokerConfig load(Map<String, String> environment) {
        ConfigLoader loader = new ConfigLoader();
        file(environment).ifPresent(loader::file);
        return loader.environment(environment).overrides(overrides).load();
    }

    /** Returns the configuration file. An explicitly named file must exist; the installation's default is optional. */
    private Optional<Path> file(Map<String, String> environment) {
        Optional<Path> asked = Optional.ofNullable(file)
                .or(() ->
                        Optional.ofNullable(environment.get("TAILRACE_CONFIG")).map(Path::of));
        Optional<Path> home =
                Optional.ofNullable(System.getProperty("tailrace.home")).map(Path::of);
        Optional<Path> standIn =
                asked.flatMap(typed -> home.flatMap(it -> KafkaConfigFile.standIn(typed.toString(), it)));
        standIn.ifPresent(found -> LOG.info("there is no {}; using {} instead", asked.orElseThrow(), found));
        return standIn.or(() -> asked)
                .or(() -> home.map(it -> it.resolve("conf/tailrace.properties")).filter(Files::exists));
    }
}
