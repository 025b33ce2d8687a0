// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Measures concurrent producers that commit small transactions across several partitions.
 *
 * @param producers the number of concurrent producers
 * @param transactions the total number of measured transactions; a quarter as many run as warm-up
 * @param records the records per transaction, each for a different partition
 */
record TransactionsWorkload(int producers, int transactions, int records) implements Workload.OneShot {

    private static final int PARTITIONS = 12;
    private static final int RECORD_BYTES = 100;

    @Override
    public String name() {
        return "transactions";
    }

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        String topic = Clients.createTopic(target, PARTITIONS, Map.of());
        List<KafkaProducer<byte[], byte[]>> clients = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(producers)) {
            for (int i = 0; i < producers; i++) {
                KafkaProducer<byte[], byte[]> client =
                        Clients.producer(target, Map.of("transactional.id", "bench-" + UUID.randomUUID()));
                clients.add(client);
                client.initTransactions();
            }
            commit(threads, clients, topic, transactions / 4, progress);
            QuietDisk.await();
            Optional<ProcessStats> before = target.stats();
            long startNs = System.nanoTime();
            commit(threads, clients, topic, transactions, progress);
            double wallS = (System.nanoTime() - startNs) / 1e9;
            List<Measure> found = new ArrayList<>();
            found.add(new Measure("transactions.per_s", transactions / wallS, "tx/s"));
            if (before.isPresent()) {
                ProcessStats after = target.stats().orElseThrow();
                double cpuMs = 1e3 * (after.cpuS() - before.get().cpuS());
                double busyMs = 1e3 * (after.busyS() - before.get().busyS());
                found.add(new Measure("transactions.cpu_ms", cpuMs / transactions, "ms/tx"));
                found.add(new Measure("transactions.cpu_ms_without_jit", busyMs / transactions, "ms/tx"));
            }
            return found;
        } finally {
            clients.forEach(KafkaProducer::close);
            Clients.deleteTopic(target, topic);
        }
    }

    /**
     * Commits {@code count} transactions with all producers. Each producer starts the next one as soon as it is free,
     * so all finish at about the same time.
     */
    private void commit(
            ExecutorService threads,
            List<KafkaProducer<byte[], byte[]>> clients,
            String topic,
            int count,
            Progress progress)
            throws Exception {
        AtomicInteger next = new AtomicInteger();
        byte[] value = Payloads.letters(RECORD_BYTES)[0];
        List<Future<?>> working = new ArrayList<>();
        for (KafkaProducer<byte[], byte[]> client : clients) {
            working.add(threads.submit(() -> {
                for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
                    client.beginTransaction();
                    for (int record = 0; record < records; record++) {
                        var unused = client.send(new ProducerRecord<>(topic, (i + record) % PARTITIONS, null, value));
                    }
                    client.commitTransaction();
                }
            }));
        }
        for (Future<?> one : working) {
            one.get();
            progress.at((double) next.get() / count);
        }
    }
}
