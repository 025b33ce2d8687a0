// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A broker process that was started with {@link Target#startCommand}. The command gets the environment variable
 * {@code KEEP=1} if it must reuse the previous data; otherwise it must start on empty storage.
 */
public final class StartedBroker implements AutoCloseable {

    private static final long TIMEOUT_S = 180;
    /** An encoded ApiVersions request: API key 18, version 0, correlation id 1, no client id. */
    private static final byte[] API_VERSIONS = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, -1, -1};

    /** The brokers that have not been stopped yet. */
    private static final Set<StartedBroker> RUNNING = ConcurrentHashMap.newKeySet();

    private final Target target;
    private final long startNs;
    private final long pid;

    private StartedBroker(Target target, long startNs, long pid) {
        this.target = target;
        this.startNs = startNs;
        this.pid = pid;
    }

    /**
     * Runs the target's start command, and returns once that has printed the broker's pid. The broker may not be ready
     * yet.
     */
    public static StartedBroker start(Target target, boolean keep) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                        "sh", "-c", target.startCommand().orElseThrow())
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().remove("KEEP");
        if (keep) {
            builder.environment().put("KEEP", "1");
        }
        long startNs = System.nanoTime();
        Process shell = builder.start();
        String[] lines = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .strip()
                .split("\n");
        StartedBroker started = new StartedBroker(target, startNs, Long.parseLong(lines[lines.length - 1].strip()));
        RUNNING.add(started);
        return started;
    }

    public long pid() {
        return pid;
    }

    ProcessStats stats() {
        return ProcessStats.read(pid);
    }

    /** Returns the seconds that have elapsed since the start command was run. */
    double wallS() {
        return (System.nanoTime() - startNs) / 1e9;
    }

    /** Blocks until the broker responds to ApiVersions. Throws if it exits first. */
    public void awaitAnswer() throws InterruptedException, IOException {
        String bootstrap = target.bootstrap();
        int colon = bootstrap.lastIndexOf(':');
        InetSocketAddress address =
                new InetSocketAddress(bootstrap.substring(0, colon), Integer.parseInt(bootstrap.substring(colon + 1)));
        while (!answers(address)) {
            if (!isAlive()) {
                throw new IOException(target.name() + " ended before it answered on " + bootstrap);
            }
            if (wallS() > TIMEOUT_S) {
                throw new IOException("nothing answers on " + bootstrap + " within " + TIMEOUT_S + " s");
            }
            Thread.sleep(5);
        }
    }

    private static boolean answers(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, 1000);
            socket.setSoTimeout(5000);
            new DataOutputStream(socket.getOutputStream()).write(API_VERSIONS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            return in.readInt() > 0 && in.readInt() == 1;
        } catch (IOException e) {
            return false; // the broker is not listening yet
        }
    }

    /** Kills all brokers that are still running, for example after Ctrl-C, and waits for them to exit. */
    public static void killAll() {
        RUNNING.forEach(broker -> ProcessHandle.of(broker.pid).ifPresent(ProcessHandle::destroyForcibly));
        RUNNING.forEach(StartedBroker::close);
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() throws InterruptedException {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
        awaitGone();
    }

    /** Sends SIGTERM and waits until the process exits or this thread is interrupted. */
    @Override
    public void close() {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
        try {
            awaitGone();
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isAlive() {
        return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
    }

    private void awaitGone() throws InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_S);
        while (isAlive()) {
            if (System.nanoTime() > deadlineNs) {
                throw new IllegalStateException("process " + pid + " of " + target.name() + " does not stop");
            }
            Thread.sleep(10);
        }
        RUNNING.remove(this);
    }
}
