// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static io.tailrace.broker.peer.TicketSecrets.LIFETIME_MS;
import static io.tailrace.broker.peer.TicketSecrets.MAX_SECRETS;
import static io.tailrace.broker.peer.TicketSecrets.ROTATION_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class TicketSecretsTest {

    private final Random random = new Random(1);
    private final TicketSecrets secrets = new TicketSecrets(random);

    @Test
    void aSecretEncryptsForAnHourAndDecryptsForADay() {
        secrets.rotate(0);
        ByteBuffer first = secrets.newestFirst().getFirst();

        secrets.rotate(ROTATION_MS - 1);
        assertThat(secrets.newestFirst()).containsExactly(first);
        secrets.rotate(ROTATION_MS);
        assertThat(secrets.newestFirst()).hasSize(2).endsWith(first);
        secrets.rotate(LIFETIME_MS - 1);
        assertThat(secrets.newestFirst()).contains(first);
        secrets.rotate(LIFETIME_MS);
        assertThat(secrets.newestFirst()).isNotEmpty().doesNotContain(first);
    }

    @Test
    void neitherAnotherClockNorALateMessageProlongsALife() {
        secrets.rotate(0);
        ByteBuffer first = secrets.newestFirst().getFirst();
        TicketSecrets other = new TicketSecrets(random);

        other.merge(secrets.snapshot(LIFETIME_MS - 10), 500);
        other.merge(secrets.snapshot(0), 509);
        assertThat(other.newestFirst()).containsExactly(first);

        other.rotate(510);
        assertThat(other.newestFirst()).hasSize(1).doesNotContain(first);
    }

    @Test
    void theOldestSecretsAreDroppedAtTheBound() {
        for (int nowMs = 0; nowMs < 2 * MAX_SECRETS; nowMs++) {
            TicketSecrets other = new TicketSecrets(random);
            other.rotate(nowMs);
            secrets.merge(other.snapshot(nowMs), nowMs);
        }

        assertThat(secrets.snapshot(2 * MAX_SECRETS).secrets())
                .hasSize(MAX_SECRETS)
                .allMatch(it -> it.ageMs() <= MAX_SECRETS);
    }

    @Test
    void malformedSecretsAreRejected() {
        for (TicketSecrets.Secret bad : List.of(
                new TicketSecrets.Secret(ByteBuffer.allocate(0), 0),
                new TicketSecrets.Secret(ByteBuffer.allocate(TicketSecrets.SECRET_BYTES), -1))) {
            assertThatThrownBy(() -> secrets.merge(new TicketSecrets.Snapshot(List.of(bad)), 0))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(secrets.newestFirst()).isEmpty();
    }
}
