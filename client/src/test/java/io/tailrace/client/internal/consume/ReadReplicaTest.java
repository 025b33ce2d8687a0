// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadReplicaTest {

    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;

    private final ReadReplica replica = new ReadReplica();

    @Test
    void aRedirectionExpires() {
        replica.redirect(FOLLOWER, 0);
        assertThat(replica.choose(LEADER, ReadReplica.EXPIRY_MS - 1)).isEqualTo(FOLLOWER);
        assertThat(replica.choose(LEADER, ReadReplica.EXPIRY_MS)).isEqualTo(LEADER);
        assertThat(replica.acceptsRedirect(ReadReplica.EXPIRY_MS)).isTrue();
    }

    @Test
    void theLeaderServesForAWhileAfterAFollowerHasFailed() {
        replica.redirect(FOLLOWER, 0);
        assertThat(replica.fail(10)).isTrue();
        assertThat(replica.choose(LEADER, 10)).isEqualTo(LEADER);
        assertThat(replica.acceptsRedirect(10)).isFalse();
        assertThat(replica.acceptsRedirect(10 + ReadReplica.AVOID_MS)).isTrue();
    }

    @Test
    void errorsCountOnceTheFollowerLeads() {
        replica.redirect(FOLLOWER, 0);
        assertThat(replica.choose(FOLLOWER, 10)).isEqualTo(FOLLOWER);
        assertThat(replica.fail(20)).isFalse();
    }
}
