// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigLoader;
import io.tailrace.broker.kafkatools.KafkaConfigFile;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The options that give a command its configuration.
 *
 * @param overrides the keys of the command line; mutable
 */
record ConfigOptions(@Nullable Path file, Map<String, String> overrides) {

    static final Option FILE = Option.of(
            "-c --config",
            "FILE",
            "a properties file of Tailrace or Kafka (default: TAILRACE_CONFIG, or the installation's conf/tailrace.properties)");
    static final Option OVERRIDE =
            Option.of("-o --override", "KEY=VALUE", "sets a key, overriding file and environment; can be repeated");

    private static final Logger LOG = LoggerFactory.getLogger(ConfigOptions.class);

    static ConfigOptions of(Invocation call) {
        if (call.all("--config").size() > 1) {
            throw new MisuseException("--config takes one file");
        }
        return new ConfigOptions(call.value("--config").map(Path::of).orElse(null), call.pairs("--override"));
    }

    /**
     * Loads the configuration from the file, the environment and the overrides.
     *
     * @throws io.tailrace.broker.config.ConfigException if it is invalid
     */
    BrokerConfig load(Map<String, String> environment) {
        return loader(environment).load();
    }

    ConfigLoader loader(Map<String, String> environment) {
        ConfigLoader loader = new ConfigLoader();
        find(environment).ifPresent(loader::file);
        return loader.environment(environment).overrides(overrides);
    }

    /** Returns the configuration file. An explicitly named file must exist; the installation's default is optional. */
    private Optional<Path> find(Map<String, String> environment) {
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
