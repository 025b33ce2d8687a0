// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Connects hosts as TCP does. Each host has a network card with limited bandwidth in each direction, which its
 * connections share. Data waits while a link is cut, and a connection breaks if that lasts too long.
 */
public final class Network {

    /** Connections take turns at a network card after this many bytes. */
    public static final int SEGMENT_BYTES = 16 << 10;

    private static final long RETRANSMIT_MS = 200;

    private static final class Card {
        long bytesPerSecond;
        long sendingUntilNanos;
        long receivingUntilNanos;
        boolean hasPower = true;
    }

    private record Link(int from, int to) {}

    private record Segment(int bytes, Runnable onArrival) {}

    private final Scheduler scheduler;
    private final long bytesPerSecond;
    private final long latencyNanos;
    private final Map<Integer, Card> cards = new HashMap<>();
    private final List<Link> cuts = new ArrayList<>();

    public Network(Scheduler scheduler, long bytesPerSecond, long latencyNanos) {
        this.scheduler = scheduler;
        this.bytesPerSecond = bytesPerSecond;
        this.latencyNanos = latencyNanos;
    }

    private Card card(int host) {
        return cards.computeIfAbsent(host, first -> {
            Card card = new Card();
            card.bytesPerSecond = bytesPerSecond;
            return card;
        });
    }

    public void setBandwidth(int host, long newBytesPerSecond) {
        card(host).bytesPerSecond = newBytesPerSecond;
    }

    public void setPower(int host, boolean hasPower) {
        card(host).hasPower = hasPower;
    }

    /** Cuts one direction of a link. Returns the action that ends this cut. */
    public Runnable cut(int from, int to) {
        Link link = new Link(from, to);
        cuts.add(link);
        return () -> cuts.remove(link);
    }

    public boolean reaches(int from, int to) {
        return card(from).hasPower && card(to).hasPower && (cuts.isEmpty() || !cuts.contains(new Link(from, to)));
    }

    /** Returns the latency of one message. */
    public long latencyNanos() {
        return latencyNanos / 2 + scheduler.noise().nextLong(latencyNanos);
    }

    /**
     * Opens a connection, and returns the end of {@code from}.
     *
     * @param stallTimeoutMs how long an end retransmits before it gives up
     */
    public Socket connect(SimProcess from, SimProcess to, long stallTimeoutMs) {
        Socket near = new Socket(from, stallTimeoutMs);
        Socket far = new Socket(to, stallTimeoutMs);
        near.peer = far;
        far.peer = near;
        return near;
    }

    /** One end of a connection. Its callbacks run in events of the scheduler, not on a thread of the process. */
    public final class Socket {

        private final SimProcess process;
        private final long stallTimeoutMs;
        private final Deque<Segment> unsent = new ArrayDeque<>();
        private final Runnable exitListener = this::onExit;
        private Socket peer;
        private Runnable onClosed = () -> {};
        private boolean isClosed;
        private boolean isSending;
        private long stalledMs;
        private long lastArrivalNanos;

        private Socket(SimProcess process, long stallTimeoutMs) {
            this.process = process;
            this.stallTimeoutMs = stallTimeoutMs;
            process.addExitListener(exitListener);
        }

        public Socket peer() {
            return peer;
        }

        /** Sets the listener for a close that this end did not request. */
        public void onClosed(Runnable listener) {
            onClosed = listener;
        }

        public boolean isOpen() {
            return !isClosed && process.isAlive();
        }

        /** Sends a message. Messages arrive in order, while the other end is open. */
        public void send(int bytes, Runnable onArrival) {
            scheduler.afterNanos(0, () -> {
                if (isOpen()) {
                    int rest = bytes;
                    for (; rest > SEGMENT_BYTES; rest -= SEGMENT_BYTES) {
                        enqueue(new Segment(SEGMENT_BYTES, () -> {}));
                    }
                    enqueue(new Segment(rest, onArrival));
                }
            });
        }

        /** Closes this end. Data that was sent before can still arrive, even much later. */
        public void close() {
            scheduler.afterNanos(0, this::shutDown);
        }

        private void onExit() {
            unsent.clear();
            if (card(process.host()).hasPower) {
                shutDown();
            }
        }

        private void shutDown() {
            if (markClosed()) {
                enqueue(new Segment(0, peer::reset));
            }
        }

        private void reset() {
            unsent.clear();
            if (markClosed() && process.isAlive()) {
                onClosed.run();
            }
        }

        private boolean markClosed() {
            boolean wasOpen = !isClosed;
            isClosed = true;
            process.removeExitListener(exitListener);
            return wasOpen;
        }

        private void enqueue(Segment segment) {
            unsent.add(segment);
            if (!isSending) {
                transmit();
            }
        }

        private void transmit() {
            isSending = !unsent.isEmpty();
            if (!isSending) {
                return;
            }
            if (!reaches(process.host(), peer.process.host())) {
                stalledMs += RETRANSMIT_MS;
                if (stalledMs > stallTimeoutMs) {
                    reset();
                }
                scheduler.afterMs(RETRANSMIT_MS, this::transmit);
                return;
            }
            stalledMs = 0;
            Segment segment = unsent.remove();
            long nowNanos = scheduler.nowNanos();
            Card sender = card(process.host());
            Card receiver = card(peer.process.host());
            sender.sendingUntilNanos = Math.max(nowNanos, sender.sendingUntilNanos) + nanos(segment, sender);
            receiver.receivingUntilNanos = Math.max(nowNanos, receiver.receivingUntilNanos) + nanos(segment, receiver);
            long sentNanos = Math.max(sender.sendingUntilNanos, receiver.receivingUntilNanos);
            lastArrivalNanos = Math.max(lastArrivalNanos, sentNanos + latencyNanos());
            scheduler.afterNanos(lastArrivalNanos - nowNanos, () -> arrive(segment));
            scheduler.afterNanos(sentNanos - nowNanos, this::transmit);
        }

        private static long nanos(Segment segment, Card card) {
            return segment.bytes * 1_000_000_000L / card.bytesPerSecond;
        }

        private void arrive(Segment segment) {
            if (peer.isOpen()) {
                segment.onArrival.run();
            } else if (reaches(peer.process.host(), process.host())) {
                scheduler.afterNanos(latencyNanos(), this::reset);
            }
        }
    }
}
