// SPDX-License-Identifier: Apache-2.0
import static io.tailrace.client.RecordFormat.strings;

import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import io.confluent.parallelconsumer.reactor.ReactorProcessor;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.bench.ProcessStats;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Processing;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToDoubleFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import reactor.core.publisher.Mono;

/** Works through one backlog in the order of its keys, with the reactive client and Confluent's parallel consumer. */
final class ProcessingBench {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 6;
    private static final int KEYS = 1_000;
    private static final int CALLS = 256;
    private static final Duration WORK = Duration.ofMillis(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final double POSSIBLE_PER_S = CALLS * 1e9 / WORK.toNanos();

    private enum Side {
        TAILRACE_TIMER("Tailrace, timer"),
        CONFLUENT_TIMER("parallel consumer, timer"),
        TAILRACE_SLEEP("Tailrace, sleep"),
        CONFLUENT_SLEEP("parallel consumer, sleep");

        private final String title;

        Side(String title) {
            this.title = title;
        }
    }

    private record Sample(double ratePerS, double cpuUs) {}

    /** Counts the finished records of one turn, and fails if a key repeats a record or goes back. */
    private final class Turn {
        private final AtomicLongArray nextOffsets = new AtomicLongArray(KEYS);
        private final AtomicInteger count = new AtomicInteger();
        private final CompletableFuture<Void> end = new CompletableFuture<>();
        private volatile long fromNs;
        private volatile long toNs;

        void finish(ConsumerRecord<String, String> record) {
            if (nextOffsets.getAndSet(Integer.parseInt(record.key()), record.offset() + 1) > record.offset()) {
                end.completeExceptionally(new IllegalStateException("key " + record.key() + " is out of order"));
            }
            int finished = count.incrementAndGet();
            if (finished == records / 10) {
                fromNs = System.nanoTime();
            } else if (finished == records - records / 10) {
                toNs = System.nanoTime();
            } else if (finished == records) {
                end.complete(null);
            }
        }

        void sleep(ConsumerRecord<String, String> record) {
            try {
                Thread.sleep(WORK);
                finish(record);
            } catch (InterruptedException interrupted) {
                end.completeExceptionally(interrupted);
            }
        }

        /** Returns the rate without the first tenth, which has the join, and the last, in which keys run out. */
        double ratePerS() {
            return (records - 2 * (records / 10)) * 1e9 / (toNs - fromNs);
        }
    }

    private final Vertx vertx;
    private final String address;
    private final int records;

    private ProcessingBench(Vertx vertx, String address, int records) {
        this.vertx = vertx;
        this.address = address;
        this.records = records;
    }

    /** Takes the launcher of Tailrace, the number of measured rounds, and the number of records. */
    public static void main(String[] args) throws Exception {
        int rounds = Integer.parseInt(args[1]);
        int records = Integer.parseInt(args[2]);
        if (rounds < 1 || records < KEYS) {
            throw new IllegalArgumentException("a run needs at least one round and " + KEYS + " records");
        }
        String address;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + free.getLocalPort();
        }
        Path data = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "data");
        List<String> command = new ArrayList<>(List.of(args[0], "start"));
        for (String setting : List.of(
                "listeners=PLAINTEXT://" + address,
                "http.port=0",
                "log.dirs=" + data,
                "group.initial.rebalance.delay.ms=0")) {
            command.addAll(List.of("-o", setting));
        }
        Process node = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::destroy));
        Vertx vertx = Vertx.vertx();
        try {
            new ProcessingBench(vertx, address, records).compare(rounds);
        } finally {
            vertx.close().await();
            node.destroy();
            node.waitFor();
            Utils.delete(data.toFile());
        }
    }

    private void compare(int rounds) throws Exception {
        fill();
        Map<Side, List<Sample>> samples = new EnumMap<>(Side.class);
        List<Side> order = List.of(Side.values());
        for (int round = 0; round <= rounds; round++) {
            for (Side side : order) {
                Sample sample = measure(side, side + "-" + round);
                System.err.println((round == 0 ? "warm-up" : "round " + round) + ", " + side.title + ": " + sample);
                if (round > 0) {
                    samples.computeIfAbsent(side, first -> new ArrayList<>()).add(sample);
                }
            }
            order = order.reversed();
        }
        System.out.println("| client, work | thousand records a second | % of the possible | CPU for a record, us |");
        System.out.println("|---|---|---|---|");
        samples.forEach((side, all) -> System.out.printf(
                "| %s | %s | %s | %s |%n",
                side.title,
                medianAndRange(all, it -> it.ratePerS() / 1000),
                medianAndRange(all, it -> 100 * it.ratePerS() / POSSIBLE_PER_S),
                medianAndRange(all, Sample::cpuUs)));
    }

    private static String medianAndRange(List<Sample> samples, ToDoubleFunction<Sample> figure) {
        double[] all = samples.stream().mapToDouble(figure).sorted().toArray();
        double median = (all[(all.length - 1) / 2] + all[all.length / 2]) / 2;
        return String.format(Locale.ROOT, "%.1f (%.1f to %.1f)", median, all[0], all[all.length - 1]);
    }

    private void fill() {
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(address));
        client.admin().createTopic(TOPIC, PARTITIONS).await().atMost(TIMEOUT);
        Random random = new Random(1);
        String value = "x".repeat(100);
        client.producer(strings(), strings())
                .sendAll(Multi.createFrom()
                        .range(0, records)
                        .map(i -> new ProducerRecord<>(TOPIC, Integer.toString(random.nextInt(KEYS)), value)))
                .await()
                .atMost(TIMEOUT);
        client.close().await().atMost(TIMEOUT);
    }

    /** CPU counts from the client's creation, because clients fetch much of the backlog before the first call. */
    private Sample measure(Side side, String group) throws Exception {
        System.gc();
        Turn turn = new Turn();
        double cpuS = cpuS();
        try (AutoCloseable running =
                switch (side) {
                    case TAILRACE_TIMER, TAILRACE_SLEEP -> tailrace(group, turn, side == Side.TAILRACE_SLEEP);
                    case CONFLUENT_TIMER, CONFLUENT_SLEEP -> confluent(group, turn, side == Side.CONFLUENT_SLEEP);
                }) {
            turn.end.get(TIMEOUT.toMillis() + records / 5, TimeUnit.MILLISECONDS);
            return new Sample(turn.ratePerS(), (cpuS() - cpuS) * 1e6 / records);
        }
    }

    private static double cpuS() {
        return ProcessStats.read(ProcessHandle.current().pid()).busyS();
    }

    private AutoCloseable tailrace(String group, Turn turn, boolean sleeps) {
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(address));
        var consumer = client.consumer(strings(), strings());
        Processing<String, String> processing = sleeps
                ? consumer.process(group, TOPIC).blocking(turn::sleep)
                : consumer.process(group, TOPIC, record -> Uni.createFrom()
                        .emitter(done -> vertx.setTimer(WORK.toMillis(), done::complete))
                        .invoke(() -> turn.finish(record)));
        processing.inParallel(CALLS).byKey().run().subscribe().with(ended -> {}, turn.end::completeExceptionally);
        return () -> client.close(TIMEOUT).await().atMost(TIMEOUT);
    }

    private AutoCloseable confluent(String group, Turn turn, boolean sleeps) {
        Map<String, Object> settings = Map.ofEntries(
                Map.entry("bootstrap.servers", address),
                Map.entry("group.id", group),
                Map.entry("enable.auto.commit", false),
                Map.entry("auto.offset.reset", "earliest"),
                Map.entry("max.poll.records", 5_000));
        // Kafka's consumer returns one partition after the other, so a small buffer holds too few keys for all calls.
        ParallelConsumerOptions<String, String> options = ParallelConsumerOptions.<String, String>builder()
                .consumer(new KafkaConsumer<>(settings, strings(), strings()))
                .ordering(ParallelConsumerOptions.ProcessingOrder.KEY)
                .maxConcurrency(CALLS)
                .messageBufferSize(50_000)
                .commitInterval(Duration.ofSeconds(1))
                .build();
        if (sleeps) {
            var processor = ParallelStreamProcessor.createEosStreamProcessor(options);
            processor.subscribe(List.of(TOPIC));
            processor.poll(polled -> turn.sleep(polled.getSingleConsumerRecord()));
            return processor;
        }
        ReactorProcessor<String, String> processor = new ReactorProcessor<>(options);
        processor.subscribe(List.of(TOPIC));
        processor.react(polled -> Mono.delay(WORK).doOnNext(due -> turn.finish(polled.getSingleConsumerRecord())));
        return processor;
    }
}
