// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DownloadCacheTest {
    private final List<String> evicted = new ArrayList<>();
    private final List<Promise<String>> downloads = new ArrayList<>();
    private final DownloadCache<String> cache = new DownloadCache<>(4, evicted::add);

    private Future<String> download() {
        downloads.add(Promise.promise());
        return downloads.getLast().future();
    }

    /** Aiven's issue 404: a reader that gives up and returns does not begin again. */
    @Test
    void readersShareADownload() {
        Future<String> first = cache.get("a", 1, this::download);
        Future<String> second = cache.get("a", 1, this::download);
        downloads.getFirst().complete("A");

        assertThat(List.of(first, second, cache.get("a", 1, this::download)))
                .map(Future::result)
                .containsOnly("A");
        assertThat(downloads).hasSize(1);
    }

    @Test
    void evictsTheLeastRecentlyUsed() {
        for (String name : List.of("a", "b", "a", "c")) {
            cache.get(name, 2, () -> Future.succeededFuture(name));
        }
        assertThat(evicted).containsExactly("b");
    }

    @Test
    void evictsUnusedDownloadsOnceTheyAreComplete() {
        long beganMs = SteadyClock.nowMs();
        cache.get("pending", 1, this::download);
        cache.get("a", 1, () -> Future.succeededFuture("A"));

        cache.evictUnusedSince(beganMs);
        assertThat(evicted).isEmpty();

        cache.evictUnusedSince(SteadyClock.nowMs() + 1);
        assertThat(evicted).containsExactly("A");
        assertThat(cache.contains("pending")).isTrue();
    }

    @Test
    void pendingDownloadsAreBoundedAndFailuresAreForgotten() {
        cache.get("a", 3, this::download);
        assertThat(cache.get("b", 2, this::download).failed()).isTrue();

        downloads.getFirst().fail("lost");

        assertThat(cache.contains("a")).isFalse();
        assertThat(cache.get("large", 9, () -> Future.succeededFuture("L")).result())
                .isEqualTo("L");
    }

    @Test
    void readAheadTakesAtMostAQuarter() {
        assertThat(cache.readAhead("a", 1, this::download)).isTrue();
        assertThat(cache.readAhead("b", 1, this::download)).isFalse();
        cache.get("a", 1, this::download);
        assertThat(cache.readAhead("b", 1, this::download)).isTrue();
    }
}
