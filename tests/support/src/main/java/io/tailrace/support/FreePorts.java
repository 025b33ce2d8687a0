// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.Collections;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Ports for nodes that come back where they were, or that must know of each other before they start. Other tests bind port 0.
 *
 * <p>A port found here is free until it is bound, perhaps seconds later, and again while its node is down. So it is below those that the system
 * hands out by itself (from 32768 on Linux), and never given twice.
 */
public final class FreePorts {

    /**
     * Modules that run at the same time have ranges of their own. {@code tailrace warm-up} takes the first free ports from
     * 20,000, and {@code tailrace bench} any from 30,000.
     */
    private static final int FIRST = Integer.getInteger("tailrace.test.first.port", 20_100);

    private static final int RANGE = 9_900;
    private static final Random RANDOM = new Random(System.nanoTime());
    private static final Set<Integer> GIVEN = new HashSet<>();

    private FreePorts() {}

    public static int one() {
        return inARow(1);
    }

    /** The first of so many. */
    public static synchronized int inARow(int count) {
        while (true) {
            int first = FIRST + RANDOM.nextInt(RANGE - count);
            Set<Integer> wanted = IntStream.range(first, first + count).boxed().collect(Collectors.toSet());
            if (Collections.disjoint(GIVEN, wanted) && areFree(first, count)) {
                GIVEN.addAll(wanted);
                return first;
            }
        }
    }

    private static boolean areFree(int first, int count) {
        return IntStream.range(first, first + count).allMatch(FreePorts::isFree);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
