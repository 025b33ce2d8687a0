// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.protocol.GuardedReader;
import io.tailrace.protocol.HeapBudgetException;
import io.tailrace.protocol.MalformedFrameException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/**
 * Charges the objects of one connection's requests to the node's heap budget, before they are allocated. One event loop uses it.
 *
 * <p>The weights are upper bounds that {@code RequestWeightTest} measures over all APIs and versions.
 */
final class HeapShare implements GuardedReader.Meter {

    /** The heap that one primitive read of a frame can turn into, in the densest request type. */
    static final int REQUEST_BYTES_PER_READ = 64;

    /** The heap for handling one primitive read: shard requests, their results and the response. */
    static final int ANSWER_BYTES_PER_READ = 64;

    /** The fixed heap of a request in flight: its context, promise, bus call and queue entry. */
    static final int REQUEST_BYTES = 2 * 1024;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /**
     * The base limit of CPU time for parsing a frame. It is several hundred times the usual cost, and grows with the
     * frame.
     */
    private static final long MAX_CPU_NANOS = 100_000_000;

    private static final long MAX_CPU_NANOS_PER_SLAB = 5_000 * GuardedReader.SLAB_READS;

    private static final int BYTES_PER_READ = REQUEST_BYTES_PER_READ + ANSWER_BYTES_PER_READ;

    /** Requests up to this heap size count as small. That includes the ordinary requests of all clients. */
    private static final long SMALL_BYTES = 256 * 1024;

    /** One part in this many of the heap budget is reserved for small requests, so they do not queue behind large ones. */
    private static final int SPARE = 4;

    private final RequestBudget heap;

    /** How often the reader has asked for heap during the current request. The CPU timer starts at the second time. */
    private int granted;

    private long startedNanos;

    /** The heap that the current request needs so far. */
    private long neededBytes;

    private long takenBytes;

    /** The heap that the last postponed request needed. It is not parsed again until that much is free. */
    private long wantedBytes;

    /** True while a request in flight exceeds the budget. The connection then starts no other. */
    private boolean overdrawn;

    HeapShare(RequestBudget heap) {
        this.heap = heap;
    }

    /** Returns the maximum number of primitive reads of one frame that fit the whole budget. */
    static int affordableReads(RequestBudget heap) {
        return (int) Math.min(Integer.MAX_VALUE, (heap.capacityBytes() - REQUEST_BYTES) / BYTES_PER_READ);
    }

    /**
     * Begins a request.
     *
     * @throws HeapBudgetException if the heap that its last attempt needed is still not free
     */
    void begin() {
        neededBytes = REQUEST_BYTES;
        takenBytes = 0;
        granted = 0;
        if (overdrawn || (wantedBytes > 0 && !covers(wantedBytes))) {
            throw new HeapBudgetException();
        }
    }

    @Override
    public boolean grants(int readCount) {
        checkCpuTime();
        boolean isGranted = need((long) readCount * BYTES_PER_READ);
        // Waiting would not help, because other uses may keep their memory for good.
        if (isGranted && neededBytes > SMALL_BYTES && heap.isOverdrawnBy(this) && heap.endangersNode()) {
            throw new MalformedFrameException("needs more heap than this node has free; raise TAILRACE_HEAP");
        }
        return isGranted;
    }

    /**
     * Limits the CPU time of parsing. The readers of kafka-clients keep keyed elements in open-addressing hash tables,
     * where equal keys or hashes have up to cubic cost. A few thousand topics with the same name in CreateTopics would
     * block an event loop for minutes.
     */
    private void checkCpuTime() {
        granted++;
        if (granted == 2) {
            startedNanos = THREADS.getCurrentThreadCpuTime();
        } else if (granted > 2
                && THREADS.getCurrentThreadCpuTime() - startedNanos
                        > MAX_CPU_NANOS + granted * MAX_CPU_NANOS_PER_SLAB) {
            throw new MalformedFrameException("takes too long to read");
        }
    }

    /** Returns true if a response of this size fits the whole budget. */
    boolean canEverPay(long bytes) {
        return bytes <= heap.capacityBytes();
    }

    /**
     * Reserves heap for a response whose size is not proportional to its request.
     *
     * @throws HeapBudgetException if that heap is not free now
     */
    void payAnswer(long bytes) {
        if (!need(bytes)) {
            throw new HeapBudgetException();
        }
    }

    /**
     * Finishes the reservation for a parsed request. Returns its size, which the caller later passes to
     * {@link #settle}.
     */
    long handOver(int readCount, long answerBytes) {
        long bytes = REQUEST_BYTES + (long) readCount * BYTES_PER_READ + answerBytes;
        overdrawn = heap.isOverdrawnBy(this);
        wantedBytes = 0;
        heap.release(takenBytes - bytes);
        takenBytes = 0;
        return bytes;
    }

    /** Cancels the reservation of a request that is malformed or has to wait. */
    void cancel() {
        heap.release(takenBytes);
        takenBytes = 0;
        if (!overdrawn) {
            heap.frameEnded(this);
        }
    }

    /** Runs {@code resume} when there is enough heap to parse the postponed request again. */
    void await(Runnable resume) {
        heap.awaitGrowth(wantedBytes <= SMALL_BYTES, wantedBytes + spareBytes(wantedBytes), resume);
    }

    private long spareBytes(long bytes) {
        return bytes > SMALL_BYTES ? heap.limitBytes() / SPARE : 0;
    }

    /** Releases the heap of a finished request. */
    void settle(long bytes) {
        heap.release(bytes);
        if (overdrawn) {
            overdrawn = false;
            heap.frameEnded(this);
        }
    }

    private boolean need(long bytes) {
        neededBytes += bytes;
        return covers(neededBytes);
    }

    private boolean covers(long bytes) {
        if (bytes <= takenBytes) {
            return true;
        }
        if (!heap.tryGrow(this, bytes - takenBytes, spareBytes(bytes))) {
            wantedBytes = bytes;
            return false;
        }
        takenBytes = bytes;
        return true;
    }
}
