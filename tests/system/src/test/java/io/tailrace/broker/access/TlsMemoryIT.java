// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** BoringSSL's memory is outside the heap and the buffers, where no limit would stop a leak. {@code -Dtailrace.full=true} makes 100,000 handshakes. */
@Tag("cluster")
@EnabledOnOs(OS.LINUX)
final class TlsMemoryIT {
    private static final String HOST = "127.0.0.1";
    private static final int HANDSHAKES = TestOptions.size(2_000, 100_000);
    private static final int HANDSHAKES_PER_ROUND = 8;
    private static final int TIMEOUT_MS = (int) Eventually.TIMEOUT.toMillis();

    /** Less than the engines of one kind of handshake would take in the short run. */
    private static final long MAX_GROWTH_KIB = 1_536;

    private final int kafkaPort = FreePorts.one();
    private final int verifyingPort = FreePorts.one();
    private final int httpPort = FreePorts.one();

    @TempDir
    Path dir;

    @Test
    @Timeout(1_800)
    void staysLevelAfterCompletedAndFailedHandshakes() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            start(cluster);
            shakeHands(200);
            long beforeKib = nativeKib(cluster.pid(1));

            shakeHands(HANDSHAKES);

            cluster.eventually(() -> {
                long afterKib = nativeKib(cluster.pid(1));
                System.out.println("native KiB before and after: " + beforeKib + ", " + afterKib);
                assertThat(afterKib - beforeKib).isLessThan(MAX_GROWTH_KIB);
            });
        }
    }

    private void start(ClusterProcesses cluster) throws Exception {
        Certificates certificates = new Certificates(dir);
        Path identity = certificates.identity("node");
        List<String> flags = new ArrayList<>(NodeJvm.SMALL);
        // A finalizer would hide an engine that its connection has not freed.
        flags.addAll(List.of("-XX:NativeMemoryTracking=summary", "--finalization=disabled"));
        Path file = Files.writeString(
                dir.resolve("node.properties"),
                """
                log.dirs=%s
                log.dir.min.free.bytes=0
                listeners=SASL_SSL://127.0.0.1:%d,SSL://127.0.0.1:%d
                http.port=%d
                http.security.protocol=ssl
                ssl.engine=native
                ssl.keystore.location=%s
                ssl.keystore.password=changeit
                ssl.truststore.location=%s
                ssl.truststore.password=changeit
                listener.name.ssl.ssl.client.auth=required
                """
                        .formatted(
                                cluster.data(1),
                                kafkaPort,
                                verifyingPort,
                                httpPort,
                                identity,
                                certificates.trusting("trusted", identity)));
        List<String> command = NodeJvm.measured(flags);
        // Archived classes register their finalizers even when finalization is disabled, which then fails.
        command.removeIf(flag -> flag.matches("-XX:(AOTCache|SharedArchiveFile)=.*"));
        command.addAll(List.of("start", "--config", file.toString()));
        cluster.run(1, command);
        cluster.eventually(() -> assertThat(cluster.printed(1)).anyMatch(line -> line.contains("Ctrl-C stops it")));
    }

    private void shakeHands(int count) throws Exception {
        byte[] hello = clientHello();
        byte[] damaged = hello.clone();
        Arrays.fill(damaged, 40, damaged.length, (byte) -1);
        SslContext client = client("TLSv1.3");
        SslContext older = client("TLSv1.2");
        Callable<Boolean> round = () -> {
            for (int port : List.of(kafkaPort, httpPort)) {
                complete(client, port);
                abandon(port, hello);
                abandon(port, damaged);
            }
            complete(older, httpPort);
            assertThatThrownBy(() -> complete(older, verifyingPort))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
            return true;
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
            for (var result : threads.invokeAll(Collections.nCopies(count / HANDSHAKES_PER_ROUND, round))) {
                result.get();
            }
        }
    }

    /** The clients use BoringSSL too, because the JVM's TLS would take most of the test's time. */
    private static SslContext client(String version) throws SSLException {
        return SslContextBuilder.forClient()
                .sslProvider(SslProvider.OPENSSL)
                .protocols(version)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
    }

    /** Runs a whole handshake, and closes the connection. */
    private static void complete(SslContext client, int port) throws IOException {
        SSLEngine engine = client.newEngine(ByteBufAllocator.DEFAULT);
        byte[] bytes = new byte[engine.getSession().getPacketBufferSize()];
        ByteBuffer received = ByteBuffer.allocate(2 * bytes.length).flip();
        try (Socket socket = new Socket(HOST, port)) {
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setTcpNoDelay(true);
            engine.beginHandshake();
            while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
                if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                    engine.getDelegatedTask().run();
                } else if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                    int count = engine.wrap(ByteBuffer.allocate(0), ByteBuffer.wrap(bytes))
                            .bytesProduced();
                    socket.getOutputStream().write(bytes, 0, count);
                } else if (engine.unwrap(received, ByteBuffer.wrap(bytes)).getStatus() != Status.OK
                        && engine.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP) {
                    int count = socket.getInputStream().read(bytes);
                    if (count < 0) {
                        throw new EOFException();
                    }
                    received.compact().put(bytes, 0, count).flip();
                }
            }
        } finally {
            ReferenceCountUtil.release(engine);
        }
    }

    private static byte[] clientHello() throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        byte[] hello = new byte[engine.getSession().getPacketBufferSize()];
        return Arrays.copyOf(
                hello,
                engine.wrap(ByteBuffer.allocate(0), ByteBuffer.wrap(hello)).bytesProduced());
    }

    /** Sends the first message of a handshake, and resets the connection when the node has responded. */
    private static void abandon(int port, byte[] hello) throws IOException {
        try (Socket socket = new Socket(HOST, port)) {
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setSoLinger(true, 0);
            socket.getOutputStream().write(hello);
            socket.getInputStream().readNBytes(1);
        }
    }

    /** Returns what the C library has allocated for others than the JVM. */
    private static long nativeKib(long pid) throws Exception {
        String info = Command.of(Command.jdkTool("jcmd"), Long.toString(pid), "VM.info")
                .run()
                .assertSuccess();
        Matcher all = Pattern.compile("C-Heap outstanding allocations: (\\d+)K").matcher(info);
        Matcher ofJvm = Pattern.compile("malloc: (\\d+)KB").matcher(info);
        assumeTrue(all.find() && ofJvm.find(), "this JVM does not report the C library's allocations");
        return Long.parseLong(all.group(1)) - Long.parseLong(ofJvm.group(1));
    }
}
