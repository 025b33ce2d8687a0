// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.debug;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.config.KnownConfigKeys;
import io.tailrace.broker.config.ResolvedValues;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.ConfigSchema;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SecretFilterTest {

    private static final ConfigSchema KEYS = ConfigSchema.of(KnownConfigKeys.definition());
    private static final ResolvedValues NO_REFERENCES = new ResolvedValues(Set.of(), Map.of());

    private static SecretFilter filter(Map<String, String> statics) {
        return new SecretFilter(ConfigLayers.ofStatics(KEYS, statics), NO_REFERENCES);
    }

    @Test
    void hidesEverySecretKeyInEveryLayerAndWithEveryPrefix() {
        Map<String, String> planted = new HashMap<>();
        KEYS.publicKeys().stream().filter(ConfigSchema::sensitive).forEach(key -> List.of(
                        "", "listener.name.outside.", "listener.name.outside.plain.")
                .forEach(prefix -> planted.put(prefix + key.name, "planted-" + planted.size())));
        planted.keySet().removeIf(name -> name.contains(".plain.") && !name.contains(".plain.sasl."));
        assertThat(planted).containsKeys("cluster.secret", "listener.name.outside.ssl.keystore.key");

        for (ConfigLayers layers : List.of(
                new ConfigLayers(KEYS, planted, Map.of(), Map.of()),
                new ConfigLayers(KEYS, Map.of(), planted, Map.of()),
                new ConfigLayers(KEYS, Map.of(), Map.of(), planted))) {
            SecretFilter filter = new SecretFilter(layers, NO_REFERENCES);
            assertThat(filter.settings()).contains("cluster.secret=[hidden]").doesNotContain("planted");
            assertThat(filter.hideIn(planted.values().toString())).doesNotContain("planted");
        }
    }

    @Test
    void showsOnlyKnownKeysWhoseValuesNoProviderHasSupplied() {
        Map<String, String> statics = Map.of(
                "num.partitions", "3",
                "listener.name.outside.ssl.client.auth", "required",
                "config.providers.vault.param.token", "planted",
                "broker.rack", "from a vault");
        ResolvedValues resolved = new ResolvedValues(Set.of("broker.rack"), Map.of("${vault:rack}", "from a vault"));
        SecretFilter filter = new SecretFilter(ConfigLayers.ofStatics(KEYS, statics), resolved);

        assertThat(filter.settings().lines())
                .contains(
                        "num.partitions=3",
                        "listener.name.outside.ssl.client.auth=required",
                        "config.providers.vault.param.token=[hidden]",
                        "broker.rack=[hidden]");
        assertThat(filter.hideIn("rack from a vault")).isEqualTo("rack [hidden]");
    }

    @Test
    void hidesAPartOfASecretThatALineQuotes() {
        SecretFilter filter = filter(Map.of(
                "backup.previous.secrets", "first-secret, second-secret",
                "sasl.jaas.config", "a.Module required username=\"alice\" password=\"one two\" user_bob=three;"));

        assertThat(filter.hideIn("alice: second-secret, one two, three"))
                .isEqualTo("alice: [hidden], [hidden], [hidden]");
    }

    @Test
    void leavesANameThatContainsAPassword() {
        SecretFilter filter = filter(Map.of("sasl.jaas.config", "a.Module required user_a=billing user_b=kafka;"));
        String names = "created billing-events, eu_billing and billings in org.apache.kafka.common";
        assertThat(filter.hideIn(names)).isEqualTo(names);
        assertThat(filter.hideIn("password=billing.")).isEqualTo("password=[hidden].");
    }

    @Test
    void hidesTheLoginAndTheQueryOfAUrl() {
        SecretFilter filter = filter(Map.of("backup.s3.endpoint", "https://me:p@ss@store.example/a?sig=planted"));

        assertThat(filter.settings()).contains("backup.s3.endpoint=https://[hidden]@store.example/a?[hidden]\n");
        assertThat(filter.hideIn("PLAINTEXT://localhost:9092 of a@b")).isEqualTo("PLAINTEXT://localhost:9092 of a@b");
    }
}
