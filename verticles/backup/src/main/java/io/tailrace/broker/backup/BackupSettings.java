// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Incident;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The state that a backup keeps in the cluster's metadata, as cluster-wide settings. It is kept outside the store, so
 * that it can reveal that the store has lost the backup, or that another cluster writes to it. In a map of changes, an
 * empty value removes the key.
 */
record BackupSettings(Map<String, String> values) {

    /** The setting with the store and folder to which this cluster has written a catalog. */
    static final String USED = "backup.used.folder";

    /** The time of the last {@code tailrace backup verify}. */
    static final String VERIFY_REQUESTED = "backup.verify.requested.ms";

    /** The time of the last {@code tailrace backup clear}. */
    static final String CLEARED = "backup.cleared.ms";

    /**
     * The setting that records a folder which this cluster has abandoned because another cluster writes to it: its
     * name, the time of the other cluster's first restore point, and the time of the move.
     */
    private static final String SHARED = "backup.shared.folder";

    /**
     * The prefix of the settings that list this cluster's recent backup runs, each with its start time. Each run has
     * its own key, so that two controllers cannot overwrite each other's entry.
     */
    private static final String RUN = "backup.run.";

    private static final int MAX_RUNS = 8;

    static BackupSettings of(ClusterImage image) {
        return new BackupSettings(image.configs(ConfigTarget.brokerDefaults()));
    }

    Optional<String> id() {
        return Optional.ofNullable(values.get(BackupFolder.ID_SETTING));
    }

    /** Returns the value of a setting as a time, or 0 if it is absent or malformed. */
    long time(String key) {
        return parseTime(values.getOrDefault(key, ""));
    }

    private static long parseTime(String text) {
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
    }

    /**
     * Returns a text that identifies the folder and its store. It changes with {@code backup.to} and the secret, so
     * changing these is not mistaken for a lost backup.
     */
    static String location(BackupFolder folder) {
        return folder.name() + " in " + folder.store();
    }

    boolean hasUsed(BackupFolder folder) {
        return location(folder).equals(values.get(USED));
    }

    /** Returns the setting changes that move the backup to a new folder. */
    static Map<String, String> newFolder(long nowMs, RandomGenerator random) {
        String day = Instant.ofEpochMilli(nowMs)
                .atOffset(ZoneOffset.UTC)
                .toLocalDate()
                .format(DateTimeFormatter.BASIC_ISO_DATE);
        return Map.of(BackupFolder.ID_SETTING, day + HexFormat.of().toHexDigits(random.nextInt()));
    }

    /**
     * Returns the setting changes that move the backup to a new folder, because another cluster writes to
     * {@code shared}.
     */
    static Map<String, String> leave(BackupFolder shared, long sinceMs, long nowMs, RandomGenerator random) {
        Map<String, String> changes = new HashMap<>(newFolder(nowMs, random));
        changes.put(SHARED, shared.name() + " " + sinceMs + " " + nowMs);
        return changes;
    }

    Optional<Incident> secondWriter() {
        return Optional.ofNullable(values.get(SHARED))
                .map(text -> text.split(" ", -1))
                .filter(parts -> parts.length == 3)
                .map(parts -> new Incident(
                        Incident.Kind.SECOND_WRITER, parts[0], parseTime(parts[1]), 0, parseTime(parts[2])));
    }

    private static String runKey(long run) {
        return RUN + HexFormat.of().toHexDigits(run);
    }

    private Optional<PointName> newestOwn(List<PointName> points) {
        return points.reversed().stream()
                .filter(it -> values.containsKey(runKey(it.run())))
                .findFirst();
    }

    /**
     * Returns the setting changes that register a backup run, and remove the oldest runs. The last run that has written
     * a restore point always stays.
     *
     * @param points oldest first
     */
    Map<String, String> register(long run, long startMs, List<PointName> points) {
        Set<String> kept =
                newestOwn(points).stream().map(it -> runKey(it.run())).collect(Collectors.toSet());
        Map<String, String> changes = new HashMap<>(Map.of(runKey(run), Long.toString(startMs)));
        values.keySet().stream()
                .filter(key -> key.startsWith(RUN) && !kept.contains(key))
                .sorted(Comparator.comparingLong(this::time).reversed())
                .skip(MAX_RUNS - 2)
                .forEach(key -> changes.put(key, ""));
        return changes;
    }

    /**
     * Returns the restore points whose runs this cluster has not registered. Points from before this cluster's latest
     * run are omitted, because that run has checked them.
     *
     * @param points oldest first
     */
    List<PointName> unregistered(List<PointName> points) {
        long sinceMs = newestOwn(points).map(it -> time(runKey(it.run()))).orElse(0L);
        return points.stream()
                .filter(it -> it.timeMs() >= sinceMs && !values.containsKey(runKey(it.run())))
                .toList();
    }
}
