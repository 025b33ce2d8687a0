// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that serves one file from memory, and delays each read and write as a {@link SlowDisk} would. It speaks the
 * kernel's FUSE protocol (fuse(4), {@code linux/fuse.h}) on its standard input, and ends when the file is unmounted.
 *
 * <p>One thread reads requests, and another sends the delayed responses. So any number of operations can be in flight,
 * up to the limit that the kernel enforces.
 */
public final class SlowDevice {

    /** The line that this program prints to tell its parent that the FUSE file is ready. */
    static final String READY = "ready";

    private static final int FORGET = 2;
    private static final int GETATTR = 3;
    private static final int OPEN = 14;
    private static final int READ = 15;
    private static final int WRITE = 16;
    private static final int STATFS = 17;
    private static final int INIT = 26;
    private static final int INTERRUPT = 36;
    private static final int BATCH_FORGET = 42;
    private static final int ENOSYS = 38;

    /**
     * The FUSE capabilities that this server announces: FUSE_ASYNC_READ, FUSE_BIG_WRITES, FUSE_ASYNC_DIO and
     * FUSE_MAX_PAGES.
     */
    private static final int FEATURES = 1 | 1 << 5 | 1 << 15 | 1 << 22;

    private static final int FOPEN_DIRECT_IO = 1;
    private static final int REQUEST_HEADER_BYTES = 40;
    private static final int RESPONSE_HEADER_BYTES = 16;
    private static final int WRITE_HEADER_BYTES = REQUEST_HEADER_BYTES + 40;
    private static final int PAGE_BYTES = 4096;
    private static final short MAX_IN_FLIGHT = 64;

    /**
     * The maximum size of one read or write. The kernel splits larger requests, just as a cloud volume counts them as
     * several operations.
     */
    private static final int MAX_OPERATION_BYTES = 256 << 10;

    private record Response(long id, int error, List<ByteBuffer> body, long dueNs) {}

    /**
     * Computes the completion time of each disk operation from the disk's limits and latency. These times never
     * decrease, so a FIFO queue can hold the delayed responses.
     */
    static final class Throttle {

        /** The burst allowance: a disk that has been idle may use up to this much of its unused capacity at once. */
        private static final long BURST_NS = 100_000_000;

        private final SlowDisk disk;
        private long operationsPaidUntilNs = Long.MIN_VALUE;
        private long bytesPaidUntilNs = Long.MIN_VALUE;

        Throttle(SlowDisk disk) {
            this.disk = disk;
        }

        long dueNs(long nowNs, int bytes) {
            operationsPaidUntilNs = Math.max(operationsPaidUntilNs, nowNs - BURST_NS) + (long) (1e9 / disk.iops());
            bytesPaidUntilNs = Math.max(bytesPaidUntilNs, nowNs - BURST_NS) + (long) (bytes * 1e3 / disk.mbPerS());
            return Math.max(nowNs, Math.max(operationsPaidUntilNs, bytesPaidUntilNs)) + (long) (disk.latencyMs() * 1e6);
        }
    }

    private final FileChannel requests = new FileInputStream(FileDescriptor.in).getChannel();
    private final FileChannel responses = new FileOutputStream(FileDescriptor.in).getChannel();
    private final BlockingQueue<Response> delayed = new LinkedBlockingQueue<>();
    private final Map<Long, ByteBuffer> chunks = new HashMap<>();
    private final Throttle throttle;
    private final long sizeBytes;

    private SlowDevice(SlowDisk disk) {
        this.throttle = new Throttle(disk);
        this.sizeBytes = (long) disk.gibibytes() << 30;
    }

    /**
     * Runs the FUSE server. The arguments are the components of a {@link SlowDisk}: MB/s, operations per second,
     * latency in ms, and size in GiB.
     */
    public static void main(String[] args) throws IOException {
        SlowDevice device = new SlowDevice(new SlowDisk(
                Double.parseDouble(args[0]),
                Double.parseDouble(args[1]),
                Double.parseDouble(args[2]),
                Integer.parseInt(args[3])));
        Thread.ofPlatform().daemon().start(device::sendDelayed);
        ByteBuffer request =
                ByteBuffer.allocateDirect(MAX_OPERATION_BYTES + PAGE_BYTES).order(ByteOrder.nativeOrder());
        // This loop ends when the file is unmounted, because the read then fails with ENODEV.
        while (device.requests.read(request.clear()) > 0) {
            device.handle(request);
        }
    }

    private void handle(ByteBuffer request) throws IOException {
        int operation = request.getInt(4);
        long id = request.getLong(8);
        switch (operation) {
            case READ, WRITE -> transfer(id, request, operation == WRITE);
            case INIT -> {
                respond(id, initResponse());
                System.out.println(READY);
            }
            case GETATTR -> respond(id, attributes());
            case OPEN -> respond(id, struct(16).putInt(8, FOPEN_DIRECT_IO));
            case STATFS -> respond(id, struct(80));
            case FORGET, BATCH_FORGET, INTERRUPT -> {} // FUSE expects no response to these.
            default -> send(new Response(id, -ENOSYS, List.of(), 0));
        }
    }

    /** Returns the response to FUSE's INIT request, a {@code fuse_init_out} structure for protocol version 7.31. */
    private static ByteBuffer initResponse() {
        return struct(64)
                .putInt(0, 7)
                .putInt(4, 31)
                .putInt(12, FEATURES)
                .putShort(16, MAX_IN_FLIGHT)
                .putShort(18, MAX_IN_FLIGHT)
                .putInt(20, MAX_OPERATION_BYTES)
                .putShort(28, (short) (MAX_OPERATION_BYTES / PAGE_BYTES));
    }

    /**
     * Returns the file's attributes as a {@code fuse_attr_out} structure. The fields set are the cache timeout, inode,
     * size, mode and link count.
     */
    private ByteBuffer attributes() {
        return struct(104)
                .putLong(0, Integer.MAX_VALUE)
                .putLong(16, 1)
                .putLong(24, sizeBytes)
                .putInt(76, 0100600)
                .putInt(80, 1);
    }

    private void transfer(long id, ByteBuffer request, boolean isWrite) {
        long offset = request.getLong(REQUEST_HEADER_BYTES + 8);
        int bytes = request.getInt(REQUEST_HEADER_BYTES + 16);
        long dueNs = throttle.dueNs(System.nanoTime(), bytes);
        List<ByteBuffer> body = slices(offset, bytes);
        if (isWrite) {
            int from = WRITE_HEADER_BYTES;
            for (ByteBuffer slice : body) {
                slice.put(0, request, from, slice.capacity());
                from += slice.capacity();
            }
            body = List.of(struct(8).putInt(0, bytes));
        }
        delayed.add(new Response(id, 0, body, dueNs));
    }

    /** Returns the buffers that hold the given byte range of the in-memory file. They are allocated on first use. */
    private List<ByteBuffer> slices(long offset, int bytes) {
        List<ByteBuffer> slices = new ArrayList<>();
        for (long at = offset; at < offset + bytes; at += slices.getLast().capacity()) {
            ByteBuffer chunk = chunks.computeIfAbsent(
                    at / MAX_OPERATION_BYTES, index -> ByteBuffer.allocateDirect(MAX_OPERATION_BYTES));
            int start = (int) (at % MAX_OPERATION_BYTES);
            slices.add(chunk.slice(start, (int) Math.min(MAX_OPERATION_BYTES - start, offset + bytes - at)));
        }
        return slices;
    }

    private void sendDelayed() {
        try {
            while (true) {
                Response response = delayed.take();
                while (response.dueNs() - System.nanoTime() > 0) {
                    LockSupport.parkNanos(response.dueNs() - System.nanoTime());
                }
                send(response);
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            // Exit the process. With this thread dead, I/O on the simulated disk would hang forever; after the exit it
            // fails with an error.
            Runtime.getRuntime().halt(1);
        }
    }

    private void respond(long id, ByteBuffer body) throws IOException {
        send(new Response(id, 0, List.of(body), 0));
    }

    private void send(Response response) throws IOException {
        int bytes = RESPONSE_HEADER_BYTES
                + response.body().stream().mapToInt(ByteBuffer::remaining).sum();
        List<ByteBuffer> parts = new ArrayList<>(response.body());
        parts.addFirst(struct(RESPONSE_HEADER_BYTES)
                .putInt(0, bytes)
                .putInt(4, response.error())
                .putLong(8, response.id()));
        // FUSE needs each response in a single write call, and never accepts a part of one.
        responses.write(parts.toArray(ByteBuffer[]::new));
    }

    private static ByteBuffer struct(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }
}
