// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.access.Issuer;
import io.tailrace.support.LogLines;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jose4j.jwt.NumericDate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** librdkafka and franz-go, unchanged, log in with tokens that a log-in service gives them (OIDC, client credentials). */
@Tag("foreign-clients")
@Timeout(600)
final class TokenClientsIT {

    private enum Client {
        LIBRDKAFKA(ForeignTools.PYTHON.toString(), "librdkafka_login.py"),
        FRANZ_GO(ForeignTools.GO.resolve("franz-login.bin").toString());

        private final List<String> program;

        Client(String... program) {
            this.program = List.of(program);
        }
    }

    @TempDir
    static Path dir;

    private static Issuer issuer;
    private static BrokerFixture node;

    private final LogLines log = new LogLines("io.tailrace.broker.access").withInfo();

    @BeforeAll
    static void start() throws Exception {
        ForeignTools.require(dir, "go", "version");
        ForeignTools.require(dir, "python3", "--version");
        ForeignTools.buildGo(dir);
        ForeignTools.installLibrdkafka(dir);
        issuer = new Issuer();
        node = BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms",
                "OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url",
                issuer.url("/keys"),
                "sasl.oauthbearer.expected.issuer",
                issuer.url("/"),
                "sasl.oauthbearer.expected.audience",
                Issuer.AUDIENCE);
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            node.close();
        }
        if (issuer != null) {
            issuer.close();
        }
    }

    @AfterEach
    void goBackToGoodTokens() throws Exception {
        log.close();
        issuer.says(claims -> {});
        issuer.changeKey();
    }

    @ParameterizedTest
    @EnumSource
    void logsInWithATokenOfTheService(Client client) throws Exception {
        assertThat(run(client)).isEqualTo("ok\n");
    }

    @ParameterizedTest
    @EnumSource
    void isRefusedWithATokenForAnotherAudience(Client client) throws Exception {
        issuer.says(claims -> claims.setAudience("payroll"));
        assertRefused(client, "payroll");
    }

    @ParameterizedTest
    @EnumSource
    void isRefusedWithATokenOfAnUnknownKey(Client client) throws Exception {
        issuer.hideKey();
        assertRefused(client, "has no key for the token");
    }

    /** librdkafka does not even show one. */
    @Test
    void franzGoIsRefusedWithAnOldToken() throws Exception {
        issuer.says(claims -> claims.setExpirationTime(NumericDate.fromSeconds(1_000_000_000)));
        assertRefused(Client.FRANZ_GO, "no longer valid");
    }

    private void assertRefused(Client client, String cause) throws Exception {
        assertThat(run(client)).startsWith("refused ").doesNotContain(cause);
        assertThat(log.messages()).isNotEmpty().allSatisfy(line -> assertThat(line)
                .contains("authentication failed")
                .contains(cause)
                .doesNotContain("eyJ"));
    }

    private static String run(Client client) throws Exception {
        List<String> command = new ArrayList<>(client.program);
        command.addAll(List.of(node.address("SASL_PLAINTEXT"), "tokens", issuer.url("/token")));
        return ForeignTools.run(dir, ForeignTools.KAFKAJS, command.toArray(String[]::new));
    }
}
