// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.broker.StockClients.addUser;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.DelegationTokenNotFoundException;
import org.apache.kafka.common.errors.DelegationTokenOwnerMismatchException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedByAuthenticationException;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs that act for a user with a token (KIP-48), with stock clients. */
class DelegationTokensIT {

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static Admin operator;

    @BeforeAll
    static void start() throws Exception {
        broker = BrokerFixture.start(
                dir,
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                "delegation.token.secret.key",
                "a secret of the nodes");
        operator = broker.admin();
        for (String user : List.of("alice", "mallory")) {
            addUser(operator, user, ScramMechanism.SCRAM_SHA_256, user + "'s password");
        }
    }

    @AfterAll
    static void stop() {
        operator.close();
        broker.close();
    }

    private static Admin login(String user, String password, String more) {
        return Admin.create(Map.of(
                "bootstrap.servers",
                broker.address("SASL_PLAINTEXT"),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "SCRAM-SHA-256",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + user + "\" password=\""
                        + password + "\"" + more + ";"));
    }

    private static Admin login(DelegationToken token) {
        return login(token.tokenInfo().tokenId(), token.hmacAsBase64String(), " tokenauth=true");
    }

    @Test
    void aTokenActsForItsOwnerUntilItExpires() throws Exception {
        try (Admin alice = login("alice", "alice's password", "")) {
            DelegationToken token =
                    alice.createDelegationToken().delegationToken().get();
            assertThat(alice.describeDelegationToken().delegationTokens().get()).containsExactly(token);
            try (Admin program = login(token)) {
                assertThat(program.describeCluster().clusterId().get()).isNotEmpty();
                assertThatThrownBy(() -> program.createDelegationToken()
                                .delegationToken()
                                .get())
                        .as("a token that makes tokens would never end")
                        .hasCauseInstanceOf(UnsupportedByAuthenticationException.class);
            }
            long until = alice.renewDelegationToken(
                            token.hmac(), new RenewDelegationTokenOptions().renewTimePeriodMs(1_000_000))
                    .expiryTimestamp()
                    .get();
            assertThat(until).isLessThan(token.tokenInfo().expiryTimestamp());

            expire(alice, token);
            assertThat(alice.describeDelegationToken().delegationTokens().get()).isEmpty();
            assertThatThrownBy(() -> expire(alice, token)).hasCauseInstanceOf(DelegationTokenNotFoundException.class);
            try (Admin program = login(token)) {
                assertThatThrownBy(() -> program.describeCluster().clusterId().get())
                        .hasCauseInstanceOf(SaslAuthenticationException.class);
            }
        }
    }

    @Test
    void aTokenIsTheBusinessOfItsOwner() throws Exception {
        assertThatThrownBy(
                        () -> operator.createDelegationToken().delegationToken().get())
                .as("nobody knows who comes by a listener without logins")
                .hasCauseInstanceOf(UnsupportedByAuthenticationException.class);
        try (Admin alice = login("alice", "alice's password", "");
                Admin mallory = login("mallory", "mallory's password", "")) {
            DelegationToken token =
                    alice.createDelegationToken().delegationToken().get();
            assertThatThrownBy(() -> expire(mallory, token))
                    .hasCauseInstanceOf(DelegationTokenOwnerMismatchException.class);
            assertThat(operator.describeUserScramCredentials().users().get())
                    .as("tokens are no users")
                    .containsExactlyInAnyOrder("alice", "mallory");
            expire(alice, token);
        }
    }

    private static void expire(Admin who, DelegationToken token) throws Exception {
        who.expireDelegationToken(token.hmac(), new ExpireDelegationTokenOptions().expiryTimePeriodMs(-1))
                .expiryTimestamp()
                .get();
    }
}
