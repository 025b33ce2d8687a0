// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.protocol.time.SteadyClock;
import io.tailrace.support.Command;
import io.tailrace.support.Minio;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The samples of a soak. The first third is the warm-up; the median of the last third must not exceed that of the second. */
final class Levels {

    static final int MIN_SAMPLES = 6;

    private static final String METADATA = "__cluster_metadata";
    private static final Pattern FILLERS = Pattern.compile("(\\d+) +\\S*jdk\\.internal\\.vm\\.Filler");
    private static final Pattern DOWNLOAD = Pattern.compile("remote-block-\\d+\\.tmp \\(deleted\\)$");

    /** A download that stays open for this long counts as an open file. It is twice the cache's idle timeout. */
    private static final long MAX_DOWNLOAD_AGE_MS = 600_000;

    enum Gauge {
        HEAP_KB(4_096, 0),
        /** Netty allocates chunks of 4 MiB. */
        DIRECT_KB(4_096, 0),
        THREADS(5, 0),
        /**
         * Excludes one handle for each file in the data directory, because DISK_KB checks those. Also excludes recent
         * downloads in the block cache, because their number varies with the read load.
         */
        FILES(20, 0),
        /** Faults slow the producers, so the retained bytes vary. A linear growth from zero would be 67 %. */
        DISK_KB(2_048, 25),
        /** The metadata log is purged in segments of 4 MiB, which a soak may not even fill. */
        METADATA_KB(4_096, 0),
        TIERED_KB(1_024, 25),
        BACKUP_KB(1_024, 25),
        OBJECTS(50, 25);

        private final long slack;
        private final int slackPercent;

        Gauge(long slack, int slackPercent) {
            this.slack = slack;
            this.slackPercent = slackPercent;
        }
    }

    private final List<Map<Gauge, Long>> samples = new ArrayList<>();
    private final Map<Path, Long> downloadsFirstSeenMs = new HashMap<>();

    void add(Map<Gauge, Long> sample) {
        samples.add(sample);
    }

    int size() {
        return samples.size();
    }

    /**
     * Measures the witness's process, the disks of all nodes, and the buckets. The histogram of the heap and the open files go
     * to a file, so that a leak can be traced.
     */
    Map<Gauge, Long> measure(SecuredCluster cluster, Minio minio, Path histogram) throws Exception {
        Path commands = Files.writeString(histogram, "VM.native_memory summary scale=KB\nGC.class_histogram\n");
        String pid = Long.toString(cluster.processes.pid(NodeFaults.WITNESS));
        String printed = Command.of(
                        Command.jdkTool("jcmd"), "-J-XX:TieredStopAtLevel=1", pid, "-f", commands.toString())
                .timeout(Duration.ofMinutes(2))
                .run()
                .output();
        List<Path> open = openFiles(pid);
        Files.writeString(
                histogram, printed + open.stream().map(Path::toString).sorted().collect(Collectors.joining("\n")));
        String metrics = cluster.get(NodeFaults.WITNESS, "/metrics");
        // Segments come and go, so both counts come from one listing if there is one.
        long otherFiles = open.isEmpty()
                ? ClusterStatus.metric(metrics, "process_files_open_files")
                : open.size()
                        - countExisting(open, cluster.processes.data(NodeFaults.WITNESS))
                        - countRecentDownloads(open, SteadyClock.nowMs());
        Collection<Long> tiered = minio.list(SecuredCluster.REMOTE_BUCKET).values();
        Collection<Long> backup = minio.list(SecuredCluster.BACKUP_BUCKET).values();
        Map<Gauge, Long> sample = new EnumMap<>(Gauge.class);
        // A full collection leaves some dead space in place, which the histogram lists as fillers.
        long fillerBytes = FILLERS.matcher(printed)
                .results()
                .mapToLong(it -> Long.parseLong(it.group(1)))
                .sum();
        sample.put(Gauge.HEAP_KB, (number(printed, "(?m)^Total +\\d+ +(\\d+)") - fillerBytes) / 1_024);
        // Unlike the JVM's buffer pools, this category includes the memory that Netty allocates by itself.
        sample.put(Gauge.DIRECT_KB, number(printed, "Other \\(reserved=\\d+KB, committed=(\\d+)KB"));
        sample.put(Gauge.THREADS, ClusterStatus.metric(metrics, "jvm_threads_live_threads"));
        sample.put(Gauge.FILES, otherFiles);
        sample.put(
                Gauge.DISK_KB,
                cluster.members().stream()
                                .mapToLong(node ->
                                        bytes(cluster.processes.data(node).toFile()))
                                .sum()
                        / 1_024);
        sample.put(
                Gauge.METADATA_KB,
                bytes(cluster.processes
                                .data(NodeFaults.WITNESS)
                                .resolve(METADATA)
                                .toFile())
                        / 1_024);
        sample.put(Gauge.TIERED_KB, tiered.stream().mapToLong(it -> it).sum() / 1_024);
        sample.put(Gauge.BACKUP_KB, backup.stream().mapToLong(it -> it).sum() / 1_024);
        sample.put(Gauge.OBJECTS, (long) tiered.size() + backup.size());
        return sample;
    }

    /** Returns the target of each handle of a process, or nothing on systems without /proc. */
    private static List<Path> openFiles(String pid) throws IOException {
        List<Path> open = new ArrayList<>();
        for (File handle : Objects.requireNonNullElse(new File("/proc/" + pid + "/fd").listFiles(), new File[0])) {
            try {
                open.add(Files.readSymbolicLink(handle.toPath()));
            } catch (NoSuchFileException closedMeanwhile) {
                continue;
            }
        }
        return open;
    }

    private static long countExisting(List<Path> open, Path data) throws IOException {
        Path root = data.toRealPath();
        return open.stream()
                .distinct()
                .filter(it -> it.startsWith(root) && Files.exists(it))
                .count();
    }

    /** Returns the number of handles of the block cache that were first seen less than the max age ago. */
    long countRecentDownloads(List<Path> open, long nowMs) {
        List<Path> downloads = open.stream()
                .filter(it -> DOWNLOAD.matcher(it.toString()).find())
                .toList();
        downloads.forEach(it -> downloadsFirstSeenMs.putIfAbsent(it, nowMs));
        return downloads.stream()
                .filter(it -> nowMs - downloadsFirstSeenMs.get(it) < MAX_DOWNLOAD_AGE_MS)
                .count();
    }

    private static long number(String text, String pattern) throws IOException {
        Matcher found = Pattern.compile(pattern).matcher(text);
        if (!found.find()) {
            throw new IOException(
                    "jcmd printed no " + pattern + ": " + text.lines().limit(5).toList());
        }
        return Long.parseLong(found.group(1));
    }

    /** Tolerates files that vanish meanwhile. Leaves out the metadata log, and journals, whose fixed size would widen the slack. */
    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children)
                        .filter(it -> !it.getName().endsWith(".journal")
                                && !it.getName().equals(METADATA))
                        .mapToLong(Levels::bytes)
                        .sum();
    }

    /** Returns a line for each gauge that has grown. */
    List<String> growths() {
        if (samples.size() < MIN_SAMPLES) {
            return List.of("only " + samples.size() + " samples were taken");
        }
        int third = samples.size() / 3;
        List<String> growths = new ArrayList<>();
        for (Gauge gauge : Gauge.values()) {
            long before = median(gauge, samples.size() - 2 * third, third);
            long after = median(gauge, samples.size() - third, third);
            if (after > before + gauge.slack + before * gauge.slackPercent / 100) {
                growths.add(gauge + " has grown from " + before + " to " + after);
            }
        }
        return growths;
    }

    private long median(Gauge gauge, int from, int count) {
        return samples.subList(from, from + count).stream()
                .map(it -> it.get(gauge))
                .sorted()
                .toList()
                .get(count / 2);
    }

    @Override
    public String toString() {
        return Stream.<Collection<?>>concat(
                        Stream.of(List.of(Gauge.values())), samples.stream().map(Map::values))
                .map(row -> row.stream().map("%12s"::formatted).collect(Collectors.joining()))
                .collect(Collectors.joining("\n"));
    }
}
