// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the credentials of a role, and renews them before they expire. Safe from any thread that may block. */
final class RoleLogin implements S3Login.Source {

    interface Issuer {
        AwsRole.Lease lease() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(RoleLogin.class);

    /** Credentials are renewed this long before they expire. An EC2 instance has new ones by then. */
    private static final Duration MARGIN = Duration.ofMinutes(5);

    private static final Duration PAUSE = Duration.ofSeconds(30);

    private final Issuer issuer;
    private final StoreAddress store;
    private final InstantSource clock;

    private AwsRole.@Nullable Lease lease;
    private Instant asked = Instant.EPOCH;

    RoleLogin(Issuer issuer, StoreAddress store, InstantSource clock) {
        this.issuer = issuer;
        this.store = store;
        this.clock = clock;
    }

    @Override
    public synchronized S3Login get() throws IOException {
        Instant now = clock.instant();
        if (lease == null || !now.isBefore(lease.end())) {
            lease = issuer.lease();
            asked = now;
        } else if (now.isAfter(lease.end().minus(MARGIN))
                && Duration.between(asked, now).abs().compareTo(PAUSE) > 0) {
            try {
                lease = issuer.lease();
            } catch (IOException failed) {
                LOG.warn("the credentials for {} expire at {}: {}", store, lease.end(), failed.getMessage());
            }
            asked = clock.instant();
        }
        return lease.login();
    }
}
