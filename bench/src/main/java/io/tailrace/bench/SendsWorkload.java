// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.bench.ClientsWorkload.Contestant;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Writes small records with each Java client, in ways that each differ from another in one respect. */
final class SendsWorkload implements Workload.OneShot {

    private static final int PARTITIONS = 3;
    private static final byte[] VALUE = new byte[100];
    private static final int BURST_RECORDS = 20_000;

    private enum Way {
        /** A send for each record, without a key. */
        PLAIN,
        KEYED,
        /** Each send holds a permit until its result. */
        SEMAPHORE,
        /** The sender waits for its results after each burst, so few records survive a garbage collection. */
        BURSTS,
        STREAM,
        STREAM_KEYED
    }

    private final int records;
    private int round;

    SendsWorkload(int records) {
        this.records = records;
    }

    @Override
    public String name() {
        return "sends";
    }

    @Override
    public boolean wantsWarmBroker() {
        return false;
    }

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        if (round == 0) {
            round(target); // to warm up
        }
        return round(target);
    }

    private List<Measure> round(Target target) throws Exception {
        List<Measure> found = new ArrayList<>();
        for (Contestant contestant : Contestant.inOrderOf(round++)) {
            String topic = Clients.createTopic(target, PARTITIONS, Map.of());
            try (RecordClient client = contestant.start(target)) {
                write(client, topic, Way.PLAIN, 1); // to connect
                for (Way way : Way.values()) {
                    String name = "send_" + way.name().toLowerCase(Locale.ROOT);
                    ClientsWorkload.cost(found, name, contestant, records, () -> write(client, topic, way, records));
                }
            } finally {
                Clients.deleteTopic(target, topic);
            }
        }
        found.sort(Comparator.comparing(Measure::name));
        return found;
    }

    private static void write(RecordClient client, String topic, Way way, int count) throws Exception {
        if (way == Way.STREAM || way == Way.STREAM_KEYED) {
            client.sendAll(() -> IntStream.range(0, count)
                    .mapToObj(i -> record(topic, way, i))
                    .iterator());
            return;
        }
        Semaphore room = new Semaphore(
                ReactiveRecordClient.MAX_PENDING_BYTES / (VALUE.length + ReactiveRecordClient.RECORD_OVERHEAD_BYTES));
        Runnable onResult = way == Way.SEMAPHORE ? room::release : () -> {};
        for (int i = 1; i <= count; i++) {
            if (way == Way.SEMAPHORE) {
                room.acquire();
            }
            client.send(record(topic, way, i), onResult);
            if (way == Way.BURSTS && i % BURST_RECORDS == 0) {
                client.flush();
            }
        }
        client.flush();
    }

    private static ProducerRecord<byte[], byte[]> record(String topic, Way way, int number) {
        return way == Way.KEYED || way == Way.STREAM_KEYED
                ? new ProducerRecord<>(
                        topic, ByteBuffer.allocate(Integer.BYTES).putInt(number).array(), VALUE)
                : new ProducerRecord<>(topic, VALUE);
    }
}
