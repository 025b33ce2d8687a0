// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.operators.multi.MultiSelectFirstUntilOtherOp;
import io.tailrace.client.Delivery;
import java.time.Duration;
import java.util.Iterator;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads a topic as a member of a group, with the reactive client. */
final class GroupReader {

    private static final Duration OUTPUT_CHECK = Duration.ofMillis(500);

    private GroupReader() {}

    static void read(Server server, String group, String topic, RecordPrinter printer) {
        Multi<Long> closedOutput = Multi.createFrom()
                .ticks()
                .every(OUTPUT_CHECK)
                .onOverflow()
                .drop()
                .select()
                .where(tick -> !printer.flush());
        // Print on this thread, because a full pipe must not block an event loop. The stream ends only after the last
        // record is printed.
        try (ReactiveClient connected = ReactiveClient.connect(server);
                Stream<Delivery<byte[], byte[]>> stream = connected
                        .client()
                        .consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer())
                        .join(group, topic)
                        .plug(deliveries -> new MultiSelectFirstUntilOtherOp<>(deliveries, closedOutput))
                        .subscribe()
                        .asStream()) {
            Iterator<Delivery<byte[], byte[]>> each = stream.iterator();
            while (printer.isOpen() && each.hasNext()) {
                Delivery<byte[], byte[]> delivery = each.next();
                printer.print(delivery.record());
                if (printer.flush()) {
                    delivery.acknowledge();
                }
            }
        }
    }
}
