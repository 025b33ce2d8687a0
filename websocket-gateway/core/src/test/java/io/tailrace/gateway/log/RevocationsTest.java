// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.access.Token;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class RevocationsTest {

    private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);
    private static final long ISSUED_MS = 1_800_000_000_000L;

    private Revocations revocations;

    @BeforeEach
    void checkAToken(Vertx vertx) {
        MetadataView withoutTopics = new MetadataView() {
            @Override
            public ClusterImage image() {
                return ClusterImage.empty("cluster");
            }

            @Override
            public void onChange(Consumer<ClusterImage> listener) {}
        };
        revocations = new Revocations(vertx, null, withoutTopics, null, null);
        revocations.isRevoked(
                new Token("shop", "shop", "mira", ISSUED_MS, ISSUED_MS + HOUR_MS, List.of(), Token.NO_DATA, 0));
    }

    @Test
    void aRevocationEndsTheTokensUpToNow() {
        assertThat(revocations.cutoffMs(ISSUED_MS + 1)).isEqualTo(ISSUED_MS + 1);
    }

    @Test
    void aRevocationCoversAKnownTokenAfterTheClockIsSetBack() {
        assertThat(revocations.cutoffMs(ISSUED_MS - HOUR_MS)).isEqualTo(ISSUED_MS);
    }

    @Test
    void aClockThatWasFarAheadLocksAUserOutForAnHourAtMost() {
        long nowMs = ISSUED_MS - 1_000 * HOUR_MS;

        assertThat(revocations.cutoffMs(nowMs)).isEqualTo(nowMs + HOUR_MS);
    }
}
