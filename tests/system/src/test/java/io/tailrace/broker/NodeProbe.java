// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Runs {@code tailrace} in a test's process. For each path on a node's standard input, it makes Netty report its leaks,
 * and then writes a thread dump to that path.
 */
public final class NodeProbe {

    /** Enough for one tracked buffer, even if Netty tracks only one in 128. */
    private static final int ALLOCATIONS = 2_048;

    private NodeProbe() {}

    public static void main(String[] args) {
        if (args.length > 0 && args[0].equals("start")) {
            Thread.ofPlatform().daemon().name("test-probe").start(NodeProbe::serve);
        }
        Main.main(args);
    }

    private static void serve() {
        try (BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String path = requests.readLine(); path != null; path = requests.readLine()) {
                Path unfinished = Files.writeString(Path.of(path + ".part"), threadDump());
                reportLeaks();
                Files.move(unfinished, Path.of(path));
            }
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Netty notices a leak only after the buffer was collected, when it tracks the next one. */
    static void reportLeaks() throws InterruptedException {
        ReferenceQueue<Object> collected = new ReferenceQueue<>();
        WeakReference<Object> marker = new WeakReference<>(new Object(), collected);
        System.gc();
        collected.remove(5_000);
        Reference.reachabilityFence(marker);
        for (int i = 0; i < ALLOCATIONS; i++) {
            UnpooledByteBufAllocator.DEFAULT.compositeHeapBuffer().release();
        }
    }

    static String threadDump() {
        StringBuilder dump = new StringBuilder();
        Thread.getAllStackTraces().forEach((thread, frames) -> {
            dump.append('"')
                    .append(thread.getName())
                    .append("\" ")
                    .append(thread.getState())
                    .append('\n');
            for (StackTraceElement frame : frames) {
                dump.append("    ").append(frame).append('\n');
            }
        });
        return dump.toString();
    }
}
