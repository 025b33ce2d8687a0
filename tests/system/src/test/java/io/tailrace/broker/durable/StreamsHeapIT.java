// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Creates closed streams on a node with a small heap. {@code -Dtailrace.full=true} is the full size. */
@Timeout(3_000)
@Tag("cluster")
final class StreamsHeapIT {

    private static final int STREAMS = TestOptions.size(4_000, 1_000_000);
    private static final int WRITERS = 200;

    /** Covers the buffer and the cache of the key index, and the caches of streams while they fill. */
    private static final long MAX_GROWTH_BYTES = 16 << 20;

    @TempDir
    Path dir;

    @Test
    void closedStreamsDoNotGrowTheHeap() throws Exception {
        int port = FreePorts.one();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            cluster.start(1, "http.port", Integer.toString(port));
            StreamClient streams = new StreamClient(port);
            cluster.eventually(() ->
                    assertThat(streams.put("first", TEXT, "").statusCode()).isIn(200, 201));
            create(port, 0, STREAMS / 10);
            long before = liveBytes(cluster.pid(1));
            create(port, STREAMS / 10, STREAMS);
            long after = liveBytes(cluster.pid(1));
            System.out.printf(
                    "live heap after %,d streams: %,d bytes; after %,d: %,d bytes%n",
                    STREAMS / 10, before, STREAMS, after);

            assertThat(after - before).isLessThan(MAX_GROWTH_BYTES);
            for (int i = 0; i < STREAMS; i += STREAMS / 100) {
                HttpResponse<String> read = streams.get("response-" + i);
                assertThat(read.body()).isEqualTo("%09d", i);
                assertThat(read.headers().firstValue("stream-closed")).hasValue("true");
            }
        }
    }

    private static void create(int port, int from, int until) throws Exception {
        AtomicInteger next = new AtomicInteger(from);
        Callable<Void> writer = () -> {
            try (Socket socket = new Socket("127.0.0.1", port)) {
                BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                for (int i = next.getAndIncrement(); i < until; i = next.getAndIncrement()) {
                    socket.getOutputStream()
                            .write(("PUT /v1/stream/response-" + i
                                            + " HTTP/1.1\r\nhost: localhost\r\ncontent-type: text/plain\r\n"
                                            + "stream-closed: true\r\ncontent-length: 9\r\n\r\n" + "%09d".formatted(i))
                                    .getBytes(UTF_8));
                    assertThat(in.readLine()).isEqualTo("HTTP/1.1 201 Created");
                    while (!in.readLine().isEmpty()) {
                        // skips the headers
                    }
                }
            }
            return null;
        };
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> done : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
                done.get();
            }
        }
    }

    /**
     * Returns the size of all objects that survive a full collection. The serial collector leaves dead space of up to 5% of
     * its old generation, which the histogram lists as fillers.
     */
    private static long liveBytes(long pid) throws Exception {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process process = new ProcessBuilder(jcmd, Long.toString(pid), "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        String histogram = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(process.waitFor()).as(histogram).isZero();
        long fillers = histogram
                .lines()
                .filter(line -> line.contains("jdk.internal.vm.Filler"))
                .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[2]))
                .sum();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) - fillers;
    }
}
