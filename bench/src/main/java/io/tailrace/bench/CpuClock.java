// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * Reads the CPU time of a Linux process to the nanosecond, including that of its ended threads. The JDK and {@code /proc/PID/stat}
 * count in steps of 10 ms, which is all that a small job takes.
 */
final class CpuClock {

    private static final MethodHandle CLOCK_GETCPUCLOCKID = function("clock_getcpuclockid");
    private static final MethodHandle CLOCK_GETTIME = function("clock_gettime");

    private CpuClock() {}

    /** @throws IOException if there is no such process */
    static double seconds(long pid) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment clock = arena.allocate(JAVA_INT);
            MemorySegment time = arena.allocate(JAVA_LONG, 2);
            if (call(CLOCK_GETCPUCLOCKID, Math.toIntExact(pid), clock) != 0
                    || call(CLOCK_GETTIME, clock.get(JAVA_INT, 0), time) != 0) {
                throw new IOException("process " + pid + " has no CPU clock");
            }
            return time.getAtIndex(JAVA_LONG, 0) + time.getAtIndex(JAVA_LONG, 1) / 1e9;
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle function(String name) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));
    }

    private static int call(MethodHandle function, int argument, MemorySegment result) {
        try {
            return (int) function.invokeExact(argument, result);
        } catch (Throwable impossible) {
            throw new AssertionError(impossible);
        }
    }
}
