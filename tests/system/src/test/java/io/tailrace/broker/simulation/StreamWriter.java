// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.DisconnectException;

/** Writes and reads a durable stream at any node. It is the only writer, so it knows the right reply to each request. */
final class StreamWriter implements CheckingClient {

    private static final String ACTIVITY = "appends to a stream";
    private static final String NAME = "numbers";
    private static final String TYPE = "application/octet-stream";
    private static final Set<Status> RETRIABLE = Set.of(Status.BUSY, Status.UNAVAILABLE, Status.UNKNOWN);

    private final Workload workload;
    private final Client client;
    private boolean isCreated;
    private long appended;
    private long consumed;
    private String position = StreamRequest.START;

    /** The node at which the last request has failed, or null. */
    private Host failed;

    StreamWriter(Workload workload, Client client) {
        this.workload = workload;
        this.client = client;
        workload.expect(ACTIVITY);
    }

    static StreamRequest create(String name) {
        return StreamRequest.create(Plan.STREAMS, name, StreamSettings.of(TYPE), List.of());
    }

    /** Returns an idempotent append, whose message is its sequence. */
    static StreamRequest append(String name, long sequence) {
        ByteBuffer message = ByteBuffer.allocate(Long.BYTES).putLong(0, sequence);
        return StreamRequest.append(Plan.STREAMS, name, TYPE, List.of(message))
                .withProducer(new StreamRequest.Producer("writer", 0, sequence));
    }

    /** Fails with {@link DisconnectException} if a client would retry the request. */
    static Future<StreamReply> ask(Host host, StreamRequest request) {
        return host.node().call(node -> node.durableStreams()
                .checkAndAsk(request)
                .expecting(reply -> !RETRIABLE.contains(reply.status())));
    }

    @Override
    public Future<?> run() {
        return client.repeat(workload::isRunning, this::step);
    }

    private Future<?> step() {
        if (!isCreated) {
            // A node may not know the new topic yet.
            return ask(client.anyHost(), create(NAME))
                    .onSuccess(reply -> isCreated = reply.status().isSuccess());
        }
        return client.random.nextInt(3) == 0
                ? read()
                : askAnyNode(append(NAME, appended)).onSuccess(reply -> {
                    appended++;
                    workload.onSuccess(ACTIVITY);
                });
    }

    private Future<?> read() {
        return askAnyNode(StreamRequest.read(Plan.STREAMS, NAME, position, 0)).onSuccess(reply -> {
            position = reply.offset();
            reply.messages().forEach(message -> require(message.duplicate().getLong() == consumed++, reply));
            require(!reply.upToDate() || consumed >= appended, reply);
        });
    }

    private Future<StreamReply> askAnyNode(StreamRequest request) {
        Host host = client.pick(
                client.hosts().stream().filter(it -> !it.equals(failed)).toList());
        return ask(host, request)
                .onFailure(lost -> failed = host)
                .onSuccess(reply -> require(reply.status().isSuccess(), reply));
    }

    private void require(boolean isRight, StreamReply reply) {
        if (!isRight) {
            workload.scheduler()
                    .violation("WRONG_STREAM: " + appended + " messages were appended and " + consumed
                            + " read, but a node returns " + reply);
        }
    }

    @Override
    public Future<?> verify() {
        position = StreamRequest.START;
        consumed = 0;
        return client.repeat(() -> consumed < appended, this::read);
    }
}
