// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.revocation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.revocation.RevokedTokens.User;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RevokedTokensTest {

    private static final long NOW_MS = 1_800_000_000_000L;
    private static final long HOUR_MS = 3_600_000;
    private static final User MIRA = new User("shop", "mira");

    private final RevokedTokens revoked = new RevokedTokens();

    static Token token(long issuedMs) {
        return new Token("shop", "shop", "mira", issuedMs, issuedMs + HOUR_MS, List.of(), Token.NO_DATA, 0);
    }

    @ParameterizedTest
    @ValueSource(longs = {-200 * HOUR_MS, -HOUR_MS, -100, 0, 100, HOUR_MS, 200 * HOUR_MS})
    void theOrderInTheLogDecidesWhateverTheClocksSay(long aheadMs) {
        Token before = revoked.stamp(token(NOW_MS + aheadMs), 7);
        assertThat(revoked.isRevoked(before)).isFalse();
        revoked.add(MIRA, NOW_MS, 7);
        Token between = revoked.stamp(token(NOW_MS + aheadMs), 7);
        assertThat(revoked.isRevoked(before)).isTrue();
        assertThat(revoked.isRevoked(between)).isFalse();

        revoked.add(MIRA, NOW_MS - HOUR_MS, 8);
        assertThat(revoked.isRevoked(between)).isTrue();
    }

    @Test
    void aStepForwardThatDropsARevocationRevivesNoToken() {
        List<Token> before = List.of(token(NOW_MS - 1), revoked.stamp(token(NOW_MS - 1), 0));
        revoked.add(MIRA, NOW_MS, 0);
        List<Token> after = List.of(token(NOW_MS + 1), revoked.stamp(token(NOW_MS + 1), 1));
        revoked.dropBefore(NOW_MS + HOUR_MS);
        assertThat(revoked.size()).isZero();
        assertThat(before).allMatch(revoked::isRevoked);
        assertThat(after).noneMatch(revoked::isRevoked);
    }

    @Test
    void aRevocationAfterAStepBackCoversTheBackendsAcceptedTokens() {
        revoked.onAccepted(token(NOW_MS));
        revoked.add(MIRA, revoked.nextTimeMs(MIRA, NOW_MS - HOUR_MS), 0);
        assertThat(revoked.isRevoked(token(NOW_MS))).isTrue();
        assertThat(revoked.isRevoked(token(NOW_MS + 1))).isFalse();
    }

    @Test
    void aResetEndsTheTokensOfTheOldCluster() {
        List<Token> old = List.of(token(NOW_MS - 1), revoked.stamp(token(NOW_MS + HOUR_MS), 9));
        revoked.onReset(NOW_MS);
        assertThat(old).allMatch(revoked::isRevoked);
        assertThat(List.of(token(NOW_MS + 1), revoked.stamp(token(NOW_MS - HOUR_MS), 0)))
                .noneMatch(revoked::isRevoked);
    }

    @Test
    void offsetsBeginAgainAfterALossOfTheLog() {
        revoked.raiseFloor(50);
        revoked.add(MIRA, NOW_MS - HOUR_MS, 99);
        Token old = revoked.stamp(token(NOW_MS + HOUR_MS), 100);
        revoked.add(RevokedTokens.EVERYONE, NOW_MS, 0);
        Token fresh = revoked.stamp(token(NOW_MS + 100), 1);
        assertThat(revoked.isRevoked(old)).isTrue();
        assertThat(revoked.isRevoked(fresh)).isFalse();

        revoked.add(MIRA, NOW_MS, 1);
        assertThat(revoked.isRevoked(fresh)).isTrue();
    }
}
