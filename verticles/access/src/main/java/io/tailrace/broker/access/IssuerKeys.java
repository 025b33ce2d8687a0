// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.config.TokenIssuer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.URI;
import java.nio.file.Path;
import java.security.Key;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches a token issuer's public keys and refreshes them periodically. The cached keys stay valid while the issuer is
 * unreachable. Thread-safe.
 */
final class IssuerKeys {

    private static final Logger LOG = LoggerFactory.getLogger(IssuerKeys.class);

    /** The minimum time between fetches, because unauthenticated clients can trigger one with an unknown key id. */
    private static final long MIN_FETCH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Vertx vertx;
    private final URI address;
    private final IssuerClient client;
    private volatile List<JsonWebKey> keys = List.of();
    private @Nullable Future<Void> fetch;
    private long fetchedNanos;

    /** Starts the first fetch, and refreshes until Vert.x is closed. */
    IssuerKeys(Vertx vertx, TokenIssuer issuer) {
        this.vertx = vertx;
        this.address = issuer.keys();
        this.client = new IssuerClient(vertx, issuer.tls());
        Future<Void> unused = renew();
        vertx.setPeriodic(issuer.refreshMs(), due -> fetchNow());
    }

    /** Returns the keys of the last successful fetch, or an empty list. */
    List<JsonWebKey> all() {
        return keys;
    }

    boolean contains(Key key) {
        for (JsonWebKey published : keys) {
            if (key.equals(published.getKey())) {
                return true;
            }
        }
        return false;
    }

    /** Fetches the keys, at most once a second. The future completes when the attempt ends, and never fails. */
    synchronized Future<Void> renew() {
        if (fetch != null && !fetch.isComplete()) {
            return fetch;
        }
        long waitMs = TimeUnit.NANOSECONDS.toMillis(MIN_FETCH_INTERVAL_NANOS - (System.nanoTime() - fetchedNanos));
        if (fetch == null || waitMs <= 0) {
            return fetchNow();
        }
        Future<Void> later = vertx.timer(waitMs, TimeUnit.MILLISECONDS)
                .compose(due -> fetchNow())
                .otherwiseEmpty();
        fetch = later;
        return later;
    }

    private synchronized Future<Void> fetchNow() {
        Future<Buffer> answer = "file".equals(address.getScheme())
                ? vertx.fileSystem().readFile(Path.of(address).toString())
                : client.get(address);
        Future<Void> done = answer.compose(json -> {
                    try {
                        keys = List.copyOf(new JsonWebKeySet(json.toString()).getJsonWebKeys());
                        return Future.<Void>succeededFuture();
                    } catch (JoseException malformed) {
                        return Future.failedFuture(malformed);
                    }
                })
                .otherwise(failure -> {
                    LOG.warn(
                            "could not fetch the token issuer's keys: url={} known={} reason={}",
                            address,
                            keys.size(),
                            failure.toString());
                    return null;
                });
        fetch = done;
        fetchedNanos = System.nanoTime();
        return done;
    }
}
