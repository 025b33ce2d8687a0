// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** References to Kafka's config providers (KIP-421) are resolved, or they stop the start. */
final class ConfigProvidersTest {

    private static final String PROVIDER = "org.apache.kafka.common.config.provider.";
    private static final String JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

    @TempDir
    Path dir;

    private final Map<String, String> keys = new HashMap<>(Map.of(
            "listeners", "SASL_PLAINTEXT://localhost:9092",
            "sasl.enabled.mechanisms", "PLAIN",
            "config.providers", "file, env,directory"));
    private final Map<String, String> variables = new HashMap<>(Map.of("BOB", "from-variable"));

    @BeforeEach
    void writeSecrets() throws IOException {
        Files.writeString(dir.resolve("secrets.properties"), "alice=from-file\nodd=$1 ${env:BOB}\n");
        Files.writeString(dir.resolve("carol"), "from-directory\n");
    }

    @Test
    void resolvesReferencesInJaasText() {
        keys.put(
                JAAS,
                jaas("user_alice=\"${file:DIR/secrets.properties:alice}\" user_bob=\"${env:BOB}\""
                        + " user_carol=\"${directory:DIR:carol}\" user_odd=\"${file:DIR/secrets.properties:odd}\""));
        Map<String, String> expected =
                Map.of("alice", "from-file", "bob", "from-variable", "carol", "from-directory", "odd", "$1 ${env:BOB}");

        BrokerConfig config = load();

        assertThat(users(config)).isEqualTo(expected);
        assertThat(config.warnings()).isEmpty();
        assertThat(users(config.with(Map.of("max.connections", "9")))).isEqualTo(expected);
    }

    @Test
    void readsAFileOfSecretsInEachEncodingOfAConfiguration() throws IOException {
        keys.put(JAAS, jaas("user_alice=\"${file:DIR/secrets.properties:alice}\""));
        for (String charset : List.of("ISO-8859-1", "UTF-8", "UTF-16")) {
            Files.write(dir.resolve("secrets.properties"), "alice=größe\n".getBytes(charset));
            assertThat(users(load())).as(charset).isEqualTo(Map.of("alice", "größe"));
        }
    }

    @Test
    void theTrialRestoreOfTheManualResolvesASecretThatIsAReference() throws Exception {
        Files.writeString(dir.resolve("secret"), "the secret of the backup");
        Files.writeString(
                Files.createDirectory(dir.resolve("conf")).resolve("tailrace.properties"),
                "backup.to=/mnt/backup\nbackup.secret=${directory:" + dir + ":secret}\nconfig.providers=directory\n");
        String copy = Files.readAllLines(Golden.REPOSITORY.resolve("docs/operations/backup.md")).stream()
                .filter(line -> line.contains(">> trial.properties"))
                .findFirst()
                .orElseThrow();

        Command.of("sh", "-c", copy).in(dir).run().assertSuccess();

        assertThat(new ConfigLoader()
                        .file(dir.resolve("trial.properties"))
                        .load()
                        .explicit())
                .containsEntry("backup.secret", "the secret of the backup")
                .doesNotContainKey("backup.to");
    }

    @Test
    void acceptsTheProviderNamesAndParametersOfStrimzi() {
        keys.put("config.providers", "strimzienv,vault");
        keys.put("config.providers.strimzienv.class", PROVIDER + "EnvVarConfigProvider");
        keys.put("config.providers.strimzienv.param.allowlist.pattern", "B.*");
        keys.put("config.providers.vault.class", "com.example.UnusedProvider");
        keys.put("broker.rack", "rack-${strimzienv:BOB}");
        assertThat(load().node().rack()).hasValue("rack-from-variable");

        keys.put("config.providers.strimzienv.param.allowlist.pattern", "OTHER");
        assertThatThrownBy(this::load).hasMessageContaining("broker.rack from --override: ${strimzienv:BOB}");
    }

    @Test
    void resolvesReferencesInFilesAndVariables() throws IOException {
        Path file = Files.writeString(dir.resolve("server.properties"), "broker.id=${env:ID}\nbroker.rack=${env:NO}\n");
        BrokerConfig config = new ConfigLoader()
                .file(file)
                .environment(Map.of(
                        "ID", "7",
                        "TAILRACE_KAFKA_VARIABLES", "true",
                        "TAILRACE_CONFIG_PROVIDERS", "e",
                        "KAFKA_CONFIG_PROVIDERS_E_CLASS", PROVIDER + "EnvVarConfigProvider",
                        "TAILRACE_BROKER_RACK", "${e:TAILRACE_ZONE}",
                        "TAILRACE_ZONE", "west",
                        "KAFKA_DELEGATION_TOKEN_SECRET_KEY", "${e:KAFKA_SSL_SECRET}",
                        "KAFKA_SSL_SECRET", "hush"))
                .overrides(Map.of("config.providers", "e,env"))
                .load();

        assertThat(config.node().id()).isEqualTo(7);
        assertThat(config.node().rack()).hasValue("west");
        assertThat(config.security().delegation().orElseThrow().secret()).isEqualTo("hush");
        assertThat(config.warnings()).isEmpty();
    }

    @Test
    void aContainerListensWhereItsResolvedAddressSays() {
        BrokerConfig config = new ConfigLoader()
                .environment(Map.of(
                        "ADDRESS", "broker:19092",
                        "TAILRACE_KAFKA_VARIABLES", "true",
                        "KAFKA_CONFIG_PROVIDERS", "env",
                        "KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://${env:ADDRESS}"))
                .load();

        assertThat(config.listeners().bound()).hasToString("[PLAINTEXT://0.0.0.0:19092]");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "${file:DIR/secrets.properties:nobody} | has no value",
                "${file:DIR/missing.properties:alice} | Could not read",
                "${directory:DIR:nobody} | has no value",
                "${directory:DIR/missing:carol} | has no value",
                "${env:NOBODY} | has no value",
                "${vault:secret/kafka:alice} | config.providers does not list vault"
            })
    void anUnresolvedReferenceStopsTheStart(String reference, String reason) {
        keys.put(JAAS, jaas("user_bob=\"${env:BOB}\" user_eve=\"literal\" user_alice=\"" + reference + "\""));

        assertThatThrownBy(this::load)
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(JAAS + " from --override")
                .hasMessageContaining(reason)
                .hasMessageNotContainingAny("from-variable", "literal");
    }

    @Test
    void aReferenceNeedsItsProviderAndAnAllowedPath() throws IOException {
        keys.put("delegation.token.secret.key", "${file:" + dir + "/secrets.properties:alice}");
        keys.put(
                "config.providers.file.param.allowed.paths",
                Files.createDirectory(dir.resolve("other")).toString());
        assertThatThrownBy(this::load).hasMessageContaining("has no value");

        keys.put("config.providers.file.class", "com.example.Provider");
        assertThatThrownBy(this::load).hasMessageContaining("config.providers.file.class must be one of");

        keys.remove("config.providers");
        assertThatThrownBy(this::load).hasMessageContaining("config.providers does not list file");
    }

    @Test
    void errorsShowTheReferenceInsteadOfItsValue() {
        keys.put("num.partitions", "${env:BOB}");
        keys.put("advertised.listeners", "${env:BOB}://localhost:9092");
        keys.put("authorizer.class.name", "${env:BOB}");

        assertThatThrownBy(this::load)
                .hasMessageContaining("num.partitions = \"${env:BOB}\"")
                .message()
                .doesNotContainIgnoringCase("from-variable");
    }

    @Test
    void aDynamicSettingNeverReadsTheNodesFilesOrVariables() {
        keys.put("broker.rack", "${env:BOB}");
        BrokerConfig config = load();

        assertThatThrownBy(() -> config.with(Map.of(JAAS, jaas("user_eve=\"${env:BOB}\""))))
                .hasMessageContaining(JAAS + " from kafka-configs.sh")
                .hasMessageNotContaining("from-variable");
        assertThatThrownBy(() -> config.with(Map.of("config.providers", "env", "listeners", "${env:BOB}")))
                .hasMessageContaining("listeners from kafka-configs.sh")
                .message()
                .doesNotContainIgnoringCase("from-variable");
    }

    private String jaas(String options) {
        return "org.apache.kafka.common.security.plain.PlainLoginModule required "
                + options.replace("DIR", dir.toString()) + ";";
    }

    private BrokerConfig load() {
        return new ConfigLoader().environment(variables).overrides(keys).load();
    }

    private static Map<String, String> users(BrokerConfig config) {
        return config.security().sasl().get("SASL_PLAINTEXT").users();
    }
}
