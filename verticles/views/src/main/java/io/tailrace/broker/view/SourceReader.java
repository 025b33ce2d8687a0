// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.sorted.Lanes;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.session.Position;
import io.tailrace.protocol.time.SteadyClock;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Supplier;

/** Reads sources from their leaders, and decodes them on workers. Futures complete on the caller's context. */
record SourceReader(LogShards logs, RegistryLag registry, Lanes decoders, MemoryAccount memory) {

    /** The duration of a long poll. It must be well below the tolerated lag, because an idle partition is current as of the start of its last read. */
    private static final long WAIT_MS = 500;

    /** A view may use only the schemas that every reader of its source may use. */
    SourceDecoder decoder(ViewDefinition view, TopicImage source) {
        return new SourceDecoder(view, TopicSchemas.shared(registry, source, false), ImportState.follows(source));
    }

    /** Never fails. */
    Future<SourceRead.Result> read(TopicImage source, SourceRead read, Supplier<SourceDecoder> decoder) {
        PartitionKey partition = PartitionKey.of(source, read.partition());
        long deadlineMs = read.waits() ? SteadyClock.nowMs() + WAIT_MS : 0;
        Position from = new Position(read.offset(), read.leaderEpoch());
        return logs.ask(
                        partition,
                        LogReads.read(partition, from, new ReadGate(1), deadlineMs, read.maxBytes())
                                .checked())
                .compose(reply -> decode(read, reply.results().getFirst(), decoder))
                .otherwise(failure ->
                        new SourceRead.Failed(Objects.requireNonNullElse(failure.getMessage(), failure.toString())));
    }

    private Future<SourceRead.Result> decode(SourceRead read, Read.Result reply, Supplier<SourceDecoder> decoder) {
        Supplier<ByteBuffer> batches = LogReads.copyOnce(reply.records());
        int bytes = reply.records().sizeBytes();
        if (bytes == 0) {
            return Future.succeededFuture(read.decode(reply, batches.get(), decoder.get()));
        }
        // The long polls of all partitions can return at once, so they may be dropped.
        // Other reads are few, and are always accepted.
        if (read.waits() && !memory.fits(bytes)) {
            reply.records().release();
            return Future.failedFuture("the node's memory for views is in use");
        }
        memory.add(bytes);
        return RegistryLag.retrying(() -> decoders.run(() -> read.decode(reply, batches.get(), decoder.get())))
                .andThen(done -> memory.add(-bytes));
    }
}
