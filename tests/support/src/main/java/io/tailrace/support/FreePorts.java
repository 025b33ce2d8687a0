// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Ports for nodes that come back where they were, or that must know of each other before they start. Other tests bind port 0.
 *
 * <p>A port found here is free until it is bound, perhaps seconds later, and again while its node is down. Maven tests several modules at a
 * time, so the port stays reserved against all of this user's JVMs, until this one exits.
 */
public final class FreePorts {

    /** Browsers refuse port 10,080. */
    private static final int FIRST = 10_100;

    /**
     * The ports from here on are taken without a reservation: by the manual's examples, by nodes with
     * {@code controller.quorum.voters}, by {@code tailrace warm-up} and {@code tailrace bench}, and by the system.
     */
    private static final int END = 19_000;

    private static final int MAX_ATTEMPTS = 100_000;
    private static final Random RANDOM = new Random(System.nanoTime());

    /** A lock on byte N reserves port N. The system releases the locks of a process that ends. */
    private static final FileChannel RESERVATIONS = openReservations();

    private FreePorts() {}

    public static int one() {
        return inARow(1);
    }

    /** Returns the first of {@code count} consecutive ports. */
    public static int inARow(int count) {
        return RANDOM.ints(MAX_ATTEMPTS, FIRST, END - count)
                .filter(first -> tryReserve(first, count))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there are no " + count + " free ports in a row"));
    }

    private static synchronized boolean tryReserve(int first, int count) {
        try {
            // The lock comes first, because the probe would make the owner's bind fail.
            FileLock lock = RESERVATIONS.tryLock(first, count, false);
            return lock != null && IntStream.range(first, first + count).allMatch(FreePorts::isFree);
        } catch (OverlappingFileLockException reservedByThisJvm) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static FileChannel openReservations() {
        String name = "tailrace-test-ports-" + System.getProperty("user.name");
        try {
            return FileChannel.open(
                    Path.of(System.getProperty("java.io.tmpdir"), name),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
