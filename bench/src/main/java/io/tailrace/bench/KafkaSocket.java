// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.client.internal.net.KafkaFrames;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A blocking connection that sends Kafka protocol requests and reads their responses in order. Unlike a full client it
 * has no threads, so a benchmark can open many at little CPU cost. Not thread-safe.
 */
final class KafkaSocket implements AutoCloseable {

    private static final int TIMEOUT_S = 120;

    private final Socket socket;
    private final DataInputStream in;
    private final Deque<RequestHeader> waiting = new ArrayDeque<>();
    private int correlationId;

    KafkaSocket(Target target) throws IOException {
        int colon = target.bootstrap().lastIndexOf(':');
        socket = new Socket(
                target.bootstrap().substring(0, colon),
                Integer.parseInt(target.bootstrap().substring(colon + 1)));
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_S));
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    void send(AbstractRequest request) throws IOException {
        RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "bench", correlationId++);
        socket.getOutputStream()
                .write(KafkaFrames.encodeToArray(
                        request.data(),
                        request.version(),
                        header.headerVersion(),
                        header.correlationId(),
                        header.clientId()));
        waiting.add(header);
    }

    /** Reads the response to the oldest request in flight. */
    <R extends AbstractResponse> R read(Class<R> kind) throws IOException {
        RequestHeader header = waiting.remove();
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        return kind.cast(AbstractResponse.parseResponse(ByteBuffer.wrap(frame), header));
    }

    <R extends AbstractResponse> R ask(AbstractRequest request, Class<R> kind) throws IOException {
        send(request);
        return read(kind);
    }

    /** Sends FindCoordinator until it succeeds. On a new broker this also causes the creation of the offsets topic. */
    void findCoordinator(String groupId) throws IOException, InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_S);
        while (true) {
            Errors error = Errors.forCode(ask(
                            new FindCoordinatorRequest.Builder(
                                            new FindCoordinatorRequestData().setCoordinatorKeys(List.of(groupId)))
                                    .build((short) 4),
                            FindCoordinatorResponse.class)
                    .data()
                    .coordinators()
                    .get(0)
                    .errorCode());
            if (error == Errors.NONE) {
                return;
            }
            if (!(error.exception() instanceof RetriableException) || System.nanoTime() > deadlineNs) {
                throw new IllegalStateException("no coordinator: " + error);
            }
            Thread.sleep(10);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
