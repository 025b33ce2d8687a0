// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class UserRatesTest {

    private static final long SECOND_NS = 1_000_000_000;

    private static Visitor user(String name, int rate) {
        Token token = new Token("shop", "shop", name, 0, 1, Grant.ofEach(List.of(), true, true, null), "{}", rate);
        return Visitor.bearing(token, "", (principal, host, operation, type, resource) -> true);
    }

    @Test
    void aUserWaitsAfterItsBurstAndOthersDoNot() {
        UserRates rates = new UserRates();

        assertThat(rates.charge(user("mira", 10), 50, 0)).isZero();
        assertThat(rates.charge(user("mira", 10), 10, 0)).isEqualTo(1_000);
        assertThat(rates.charge(user("zoe", 10), 1, 0)).isZero();
        assertThat(rates.charge(user("mira", 10), 0, SECOND_NS)).isZero();
        assertThat(rates.charge(user("", 0), 1_000_000, 0)).isZero();
    }
}
