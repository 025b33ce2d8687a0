// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Writes records with the keys 0, 1, 2 and so on through kcat, and so with librdkafka. */
final class KcatProducer implements AutoCloseable {

    private static final long PAUSE_NANOS = 2_000_000;

    /** kcat reads its input in blocks, so shorter lines would leave in rare bursts. */
    private static final String VALUE = "v".repeat(200);

    private final String topic;
    private final Path output;
    private final Process process;
    private final CompletableFuture<Integer> written;
    private volatile boolean isStopped;

    KcatProducer(Path dir, String bootstrap, String topic, String... options) throws IOException {
        this.topic = topic;
        this.output = dir.resolve("kcat-" + topic);
        // Without -E, kcat exits whenever its last connection closes.
        List<String> command = new ArrayList<>(List.of("kcat", "-P", "-E", "-K:", "-b", bootstrap, "-t", topic));
        command.addAll(List.of(options));
        this.process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        this.written =
                CompletableFuture.supplyAsync(this::write, Thread.ofPlatform().daemon()::start);
    }

    private int write() {
        int count = 0;
        try (OutputStream input = process.getOutputStream()) {
            for (; !isStopped; count++) {
                input.write((count + ":" + VALUE + "\n").getBytes(US_ASCII));
                input.flush();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return count;
    }

    /** Stops, checks that the topic has each record exactly once, and returns their number. */
    int finish(ClusterProcesses cluster, int partitions) throws Exception {
        isStopped = true;
        int count = written.get();
        assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        int[] copies = new int[count];
        // The last records with acks=1 may not be committed yet.
        cluster.eventually(() -> {
            Arrays.fill(copies, 0);
            cluster.clients().readAll(topic, partitions).forEach(it -> copies[Integer.parseInt(it.key())]++);
            assertThat(IntStream.range(0, count).filter(key -> copies[key] == 0))
                    .as("lost in " + topic)
                    .isEmpty();
        });
        assertThat(IntStream.range(0, count).filter(key -> copies[key] > 1))
                .as("stored twice in " + topic)
                .isEmpty();
        return count;
    }

    @Override
    public void close() {
        isStopped = true;
        process.destroyForcibly();
    }
}
