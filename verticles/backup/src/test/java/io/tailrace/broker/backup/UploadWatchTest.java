// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.backup.BackupCall.Declined;
import io.tailrace.broker.backup.BackupCall.UploadRanges;
import io.tailrace.broker.backup.BackupCall.Uploaded;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UploadWatchTest {

    private static final BackupCall UPLOADED = new Uploaded(List.of(), "");

    private final Vertx vertx = Vertx.vertx();
    private final Promise<BackupCall> response = Promise.promise();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void waitsWhileTheNodeUploads() throws TimeoutException {
        AtomicInteger probes = new AtomicInteger();

        assertThat(await(() -> {
                    if (probes.incrementAndGet() == 3) {
                        response.complete(UPLOADED);
                    }
                    return Future.succeededFuture(new Declined(UploadWatch.BUSY));
                }))
                .isEqualTo(UPLOADED);
    }

    @Test
    void failsIfTheNodeIsIdle() {
        assertThatThrownBy(() -> await(() -> Future.succeededFuture(UPLOADED)))
                .hasMessageContaining("lost the request");
    }

    @Test
    void failsIfTheNodeIsGone() {
        assertThatThrownBy(() -> await(() -> Future.failedFuture("no handlers")))
                .hasMessageContaining("does not respond");
    }

    private BackupCall await(Supplier<Future<BackupCall>> probe) throws TimeoutException {
        return new UploadWatch(vertx, 1, empty -> probe.get())
                .watch(new UploadRanges("folder", 0, 0, List.of()), response.future())
                .await(60, TimeUnit.SECONDS);
    }
}
