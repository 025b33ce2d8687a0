// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Clients;
import io.tailrace.bench.ProcessStats;
import io.tailrace.bench.Programs;
import io.tailrace.bench.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** One run of a job on one input. It yields a figure only if the job has timed its work and checked its result. */
final class Trial {

    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final int PARTITIONS = 6;
    static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");

    private static final long POLL_MS = 10;
    private static final long IDLE_MS = 50;
    private static final int MAX_IDLE_CHECKS = 10;

    enum Purpose {
        /** Checks the job, or warms it up. */
        UNCOUNTED,
        /** Is measured, and begins a series whose memory is compared. */
        AFTER_COLLECTION,
        MEASURED
    }

    private final Site site;
    private final Input input;
    private final Purpose purpose;
    private final Shell shell;
    private final Cleanup cleanup = new Cleanup();
    private Site.Node node;
    private @Nullable Usage usage;
    private boolean isChecked;

    private Trial(Site site, Input input, Purpose purpose) throws Exception {
        this.site = site;
        this.input = input;
        this.purpose = purpose;
        shell = new Shell(site).set("ROWS", input.size());
        node = site.node(Map.of());
    }

    static Usage run(Job job, Site site, Input input, Purpose purpose) throws Exception {
        Trial trial = new Trial(site, input, purpose);
        try (Cleanup cleanup = trial.cleanup) {
            cleanup.add(trial.shell::clear);
            job.steps().run(trial);
        }
        if (trial.usage == null || !trial.isChecked) {
            throw new IllegalStateException("the job has not timed its work, or not checked its result");
        }
        return trial.usage;
    }

    Site site() {
        return site;
    }

    Input input() {
        return input;
    }

    Site.Node node() {
        return node;
    }

    Target target() {
        return node.target();
    }

    Http http() {
        return node.http();
    }

    /** Continues the trial on the node with these settings. Only that node's usage counts. */
    void moveTo(Map<String, String> settings) throws Exception {
        node = site.node(settings);
    }

    void moveToKafka() throws Exception {
        node = site.kafka();
    }

    Shell shell() {
        return shell.set("TAILRACE_SERVER", target().bootstrap()).set("HTTP", http().address());
    }

    /** Returns how often to repeat a short operation on the input. The fixed costs include one, so the others count whole. */
    int repeats(int count) {
        return input.size() > FeatureBench.LEAST_ROWS ? count : 1;
    }

    void atEnd(Cleanup.Step step) {
        cleanup.add(step);
    }

    /** Returns an empty topic, which is deleted after the trial. */
    String newTopic(Map<String, String> configs) throws Exception {
        Target target = target();
        String topic = Clients.createTopic(target, PARTITIONS, configs);
        atEnd(() -> Clients.deleteTopic(target, topic));
        return topic;
    }

    /** Returns a topic with the input that nobody has read yet, so the node has no index or table of it. */
    String unreadTopic(Map<String, String> configs) throws Exception {
        String topic = newTopic(configs);
        KafkaJobs.write(this, topic);
        return topic;
    }

    /** Returns a compacted topic with the input, which trials share. */
    String source() throws Exception {
        return site.once("topic of " + input.size(), () -> {
            String topic = Clients.createTopic(target(), PARTITIONS, COMPACTED);
            KafkaJobs.write(this, topic);
            return topic;
        });
    }

    void timed(Cleanup.Step work) throws Exception {
        long pid = node.server().pid();
        if (purpose == Purpose.AFTER_COLLECTION) {
            collectGarbage(pid);
        }
        if (purpose != Purpose.UNCOUNTED) {
            awaitIdle(pid);
        }
        ProcessStats.resetPeak(pid);
        var unused = shell.takeUsage();
        double nodeS = ProcessStats.read(pid).busyS();
        double ownS = ownCpuS();
        long startNs = System.nanoTime();
        work.run();
        double seconds = (System.nanoTime() - startNs) / 1e9;
        ownS = ownCpuS() - ownS;
        nodeS = ProcessStats.read(pid).busyS() - nodeS;
        Usage script = shell.takeUsage();
        usage = new Usage(
                seconds, nodeS, ownS + script.clientCpuS(), ProcessStats.peakBytes(pid) / 0x1p20, script.clientMib());
    }

    /** Times work that returns a checksum, and checks that. */
    void timed(long expected, Callable<Long> work) throws Exception {
        long[] checksum = new long[1];
        timed(() -> checksum[0] = work.call());
        expect(expected, checksum[0]);
    }

    /** Times a script, and checks the checksum of its output. */
    void timedScript(long expected, String script) throws Exception {
        timed(() -> shell().run(script));
        expect(expected, shell.checksum());
    }

    void expect(long expected, long actual) {
        if (actual != expected) {
            throw new IllegalStateException(
                    "a wrong result for " + input.size() + " rows: " + actual + ", not " + expected);
        }
        isChecked = true;
    }

    /** Checks that a topic has exactly the input. */
    void expectInputIn(String topic) throws Exception {
        expect(input.size(), KafkaJobs.count(this, topic));
        expect(input.checksum(), KafkaJobs.read(this, topic));
    }

    static void await(String what, Callable<Boolean> condition) throws Exception {
        repeatUntil(what, () -> {
            if (condition.call()) {
                return true;
            }
            Thread.sleep(POLL_MS);
            return false;
        });
    }

    /** Repeats a step that blocks by itself, until it returns true. */
    static void repeatUntil(String what, Callable<Boolean> step) throws Exception {
        long startNs = System.nanoTime();
        while (!step.call()) {
            if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
                throw new IOException("timed out while waiting for " + what);
            }
        }
    }

    private static double ownCpuS() {
        return ProcessStats.read(ProcessHandle.current().pid()).busyS();
    }

    /** Makes the node return the heap that earlier trials have left, which would hide the memory of the next ones. */
    private static void collectGarbage(long pid) throws IOException, InterruptedException, MissingToolException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        if (!Files.isExecutable(jcmd)) {
            throw new MissingToolException("a JDK");
        }
        Programs.run(jcmd.toString(), "-J-XX:TieredStopAtLevel=1", Long.toString(pid), "GC.run");
    }

    /** Waits up to half a second for the compilers, and for the work that the preparation has left. */
    private static void awaitIdle(long pid) throws InterruptedException {
        for (int i = 0; i < MAX_IDLE_CHECKS; i++) {
            double beforeS = ProcessStats.read(pid).cpuS();
            Thread.sleep(IDLE_MS);
            if (ProcessStats.read(pid).cpuS() - beforeS < 0.3 * IDLE_MS / 1_000) {
                return;
            }
        }
    }
}
