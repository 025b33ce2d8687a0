// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ThreadLocalRandom;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** One web page with one subscription. It checks the order of its messages, and reconnects after a failure. */
final class Subscriber implements ClientSocket.Listener {

    private static final long MAX_RETRY_DELAY_NS = 1_000_000_000;

    /** The sums of all subscribers of one server. */
    static final class Tally {
        final String server;
        final Histogram latenciesNs = new Histogram(3);
        int subscribed;
        long received;
        long retries;
        String lastFailure = "none";

        Tally(String server) {
            this.server = server;
        }
    }

    private final int id;
    private final int key;
    private final Poller poller;
    private final Tally tally;
    private ClientSocket.Endpoint endpoint;
    private final PushServer.Protocol protocol;
    private @Nullable ClientSocket socket;
    private boolean awaitsRetry;
    private boolean isSubscribed;
    private int nextNumber;
    private long progressNs;

    Subscriber(int id, int key, PushServer server, Poller poller, Tally tally) {
        this.id = id;
        this.key = key;
        this.poller = poller;
        this.tally = tally;
        this.endpoint = server.endpoint();
        this.protocol = server.protocol(this);
    }

    /** Returns the name of the user who may read a key. */
    static String user(int id) {
        return "u" + id;
    }

    public int id() {
        return id;
    }

    public int key() {
        return key;
    }

    /** Returns the time of the last message or of the subscription's confirmation, whichever came later. */
    long progressNs() {
        return progressNs;
    }

    /** Makes later connections use this port, and resume the TLS session of the one before. */
    void moveTo(int port) {
        endpoint = endpoint.forPage(id, port);
    }

    void connect() {
        try {
            socket = new ClientSocket(poller, endpoint, this);
            socket.connect();
        } catch (IOException e) {
            throw new UncheckedIOException("the load cannot open a socket: " + e.getMessage(), e);
        }
    }

    void disconnect() {
        if (socket != null) {
            socket.reset();
        }
        tally.subscribed -= isSubscribed ? 1 : 0;
        socket = null;
        isSubscribed = false;
        awaitsRetry = false;
    }

    void refreshPosition() {
        protocol.refreshPosition();
    }

    public void send(String text) {
        if (socket != null) {
            socket.send(text);
        }
    }

    @Override
    public void onOpen() {
        protocol.onOpen();
    }

    @Override
    public void onMessage(String message) {
        protocol.onMessage(message);
    }

    @Override
    public void onFailure(String reason) {
        if (socket == null) {
            return;
        }
        disconnect();
        tally.retries++;
        tally.lastFailure = reason;
        awaitsRetry = true;
        poller.schedule(ThreadLocalRandom.current().nextLong(MAX_RETRY_DELAY_NS / 2, MAX_RETRY_DELAY_NS), () -> {
            if (awaitsRetry) {
                awaitsRetry = false;
                connect();
            }
        });
    }

    /** Notes that the server has confirmed the subscription. */
    public void onSubscribed() {
        if (!isSubscribed && socket != null) {
            isSubscribed = true;
            tally.subscribed++;
            progressNs = System.nanoTime();
        }
    }

    /**
     * Receives all {@linkplain Message messages} in a text, and returns their number.
     *
     * @throws IllegalStateException if one is not the next message of this subscriber's key
     */
    public int receive(String text) {
        int before = nextNumber;
        for (int at = text.indexOf(Message.MARK); at >= 0; at = text.indexOf(Message.MARK, at + 1)) {
            Message message = Message.parse(text, at);
            if (message.key() != key || message.number() != nextNumber) {
                throw new IllegalStateException(
                        "%s: client %d expected message %d of key %d, but got message %d of key %d"
                                .formatted(tally.server, id, nextNumber, key, message.number(), message.key()));
            }
            nextNumber++;
            progressNs = System.nanoTime();
            tally.received++;
            tally.latenciesNs.recordValue(Math.max(0, progressNs - message.dueNs()));
        }
        return nextNumber - before;
    }
}
