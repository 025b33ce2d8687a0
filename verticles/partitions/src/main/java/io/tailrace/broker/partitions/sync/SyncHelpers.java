// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.sync;

import io.tailrace.broker.time.ThreadShortage;
import io.tailrace.broker.time.Workers;
import io.tailrace.log.SyncTicket;
import io.tailrace.log.disk.DiskFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A small thread pool that helps a shard's sync thread to sync several files in parallel. Its threads only wait for the
 * disk, and exit when they are idle. Its queue cannot grow, because a shard runs at most two syncs at a time: one for
 * appends, and one in the background. Thread-safe.
 */
public final class SyncHelpers implements SyncTicket.Spread {

    private final ExecutorService threads;
    private final FileSystemSync fileSystem = new FileSystemSync(LinuxCalls::get, System::nanoTime);

    public SyncHelpers(int shard) {
        threads = Workers.forSubtasks("tailrace-sync-" + shard + "-helper-", SyncTicket.PIECES - 1);
    }

    /** Runs the tasks in parallel and waits for all of them. The calling thread runs the first task, and those that no helper has taken. */
    @Override
    public void run(List<Runnable> pieces) {
        CountDownLatch left = new CountDownLatch(pieces.size());
        AtomicReference<RuntimeException> failure = new AtomicReference<>();
        Queue<Runnable> others = new ConcurrentLinkedQueue<>(pieces.subList(1, pieces.size()));
        Runnable help = () -> {
            for (Runnable piece = others.poll(); piece != null; piece = others.poll()) {
                run(piece, left, failure);
            }
        };
        for (int i = 1; i < pieces.size() && !ThreadShortage.isActive(); i++) {
            threads.execute(help);
        }
        run(pieces.getFirst(), left, failure);
        help.run();
        awaitUninterruptibly(left);
        RuntimeException first = failure.get();
        if (first != null) {
            throw first;
        }
    }

    @Override
    public boolean syncTogether(Path directory, List<DiskFile> files) {
        return fileSystem.sync(directory, files);
    }

    @Override
    public void syncSingly(List<Runnable> pieces) {
        long began = System.nanoTime();
        run(pieces);
        fileSystem.measuredSingly(System.nanoTime() - began);
    }

    private static void run(Runnable piece, CountDownLatch left, AtomicReference<RuntimeException> failure) {
        try {
            piece.run();
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        } finally {
            left.countDown();
        }
    }

    /**
     * Waits until all sync tasks have finished, even if the thread is interrupted. Otherwise the caller could close
     * files that are still being synced.
     */
    private static void awaitUninterruptibly(CountDownLatch left) {
        boolean interrupted = false;
        while (true) {
            try {
                left.await();
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public void close() {
        threads.shutdown();
    }
}
