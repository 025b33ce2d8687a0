// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.tiering.TieringStatus;
import java.util.Locale;

/** The meters of tiered storage. They are zero on a node without a remote store. */
public final class RemoteStorageMeters {
    private RemoteStorageMeters() {}

    public static void register(MeterRegistry registry, TieringStatus status) {
        Gauge.builder("tailrace.remote.bytes", () -> status.totals().remoteBytes())
                .description("Bytes in the remote store of the partitions that this node leads")
                .register(registry);
        Gauge.builder("tailrace.remote.upload.lag.bytes", () -> status.totals().lagBytes())
                .description("Bytes of the segments that are due for upload")
                .register(registry);
        Gauge.builder(
                        "tailrace.remote.upload.lag.seconds",
                        () -> status.totals().lagMs() / 1e3)
                .description("The longest time for which a partition has had segments to upload, and has uploaded none")
                .register(registry);
        Gauge.builder("tailrace.remote.missing.objects", () -> status.totals().missingObjects())
                .description("Objects within retention that the remote store has lost")
                .register(registry);
        FunctionCounter.builder("tailrace.remote.uploaded.bytes", status, TieringStatus::uploadedBytes)
                .description("Bytes of records that were uploaded and verified")
                .register(registry);
        FunctionCounter.builder("tailrace.remote.downloaded.bytes", status, TieringStatus::downloadedBytes)
                .description("Bytes of records that were downloaded for readers")
                .register(registry);
        for (TieringStatus.Operation operation : TieringStatus.Operation.values()) {
            FunctionCounter.builder("tailrace.remote.errors", status, it -> it.errors(operation))
                    .tag("operation", operation.name().toLowerCase(Locale.ROOT))
                    .description("Failed operations on the remote store")
                    .register(registry);
        }
    }
}
