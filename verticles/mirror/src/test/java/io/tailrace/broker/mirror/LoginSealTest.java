// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class LoginSealTest {
    private final LoginSeal seal = new LoginSeal("the secret of a cluster");
    private final MirrorSettings plain = new MirrorSettings(Map.of(
            "source", "old:9092",
            "client.sasl.jaas.config", "hidden 1",
            "client.ssl.keystore.key", "hidden 2",
            "client.ssl.key.password", "hidden 3",
            "client.sasl.oauthbearer.client.credentials.client.secret", "hidden 4"));

    @Test
    void encryptsTheSameSecretsTheSameWay() {
        MirrorSettings sealed = seal.seal(plain);
        assertThat(sealed).isEqualTo(seal.seal(plain));
        assertThat(sealed.values().toString()).contains("old:9092").doesNotContain("hidden ");
        assertThat(seal.open(sealed).values()).containsAllEntriesOf(plain.values());
    }

    @Test
    @Tag("slow")
    void aLoginOutlivesARotationOfTheSecret() {
        LoginSeal rotating = new LoginSeal("the next secret", Optional.of("the secret of a cluster"));
        MirrorSettings old = seal.seal(plain);
        assertThat(rotating.open(old).values()).containsAllEntriesOf(plain.values());

        MirrorSettings resealed = rotating.reseal(old);
        assertThat(resealed).isEqualTo(rotating.seal(plain)).isEqualTo(rotating.reseal(resealed));
        assertThatThrownBy(() -> seal.open(resealed)).hasMessageContaining("another cluster.secret");
    }

    @Test
    void readsTheSettingsOfEarlierReleases() {
        assertThat(seal.open(plain)).isEqualTo(plain);
    }

    @Test
    void namesTheNextStepAfterAChangeOfTheSecret() {
        for (String other : new String[] {"another secret", ""}) {
            assertThatThrownBy(() -> new LoginSeal(other).open(seal.seal(plain)))
                    .hasMessageContaining("Run tailrace mirror again");
        }
    }
}
