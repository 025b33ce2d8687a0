// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log store deletes only its own files, and never takes over a directory. */
@EnabledOnOs(OS.LINUX)
class ForeignFilesTest {

    private static final TopicPartition ORDERS = new TopicPartition("Orders", 0);
    private static final Uuid ID = new Uuid(7, 7);
    private static final String SEGMENT = "0".repeat(20) + ".log";
    private static final long AFTER_EVERY_DELAY = 1L << 40;

    @TempDir
    Path data;

    @TempDir
    Path elsewhere;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "export-20261228/orders.csv",
                "export-2026-01/orders.csv",
                "to-delete/list.txt",
                "export-1.abc-delete/orders.csv",
                "export-1.abc-future/orders.csv"
            })
    void leavesAndNamesAnOperatorsDirectory(String name) throws IOException {
        Path file = write(data.resolve(name));

        startAndCleanUp();

        assertThat(file).hasContent("mine");
        assertThat(foreign()).containsExactly(file.getParent());
    }

    /** The node may lack the permission to read it. */
    @Test
    void doesNotListADirectoryWithoutAPartitionsName() {
        SimDisk plain = new SimDisk();
        SimDisk withFolder = new SimDisk();
        withFolder.createDirectories(data.resolve("backups"));

        Logs.open(plain, data, Logs.SMALL);
        Logs.open(withFolder, data, Logs.SMALL);

        assertThat(withFolder.lists()).isEqualTo(plain.lists());
    }

    @Test
    void leavesAnEmptyDirectory() throws IOException {
        Path empty = Files.createDirectory(data.resolve("export-1"));

        startAndCleanUp();

        assertThat(empty).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"archive-1", "to-delete", "archive-1.abc-delete", "archive-1.abc-future"})
    void deletesNothingBehindALink(String name) throws IOException {
        Path file = write(elsewhere.resolve(SEGMENT));
        Path link = Files.createSymbolicLink(data.resolve(name), elsewhere);

        startAndCleanUp();

        assertThat(file).hasContent("mine");
        assertThat(foreign()).containsExactly(link);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "notes.journal",
                "notes.spare",
                "notes.claimed",
                "Orders-0/notes.tmp",
                "Orders-0/notes.deleted",
                "Orders-0/notes.cleaned",
                "Orders-0/notes.swap",
                "Orders-0/notes.gap"
            })
    void leavesAnOperatorsFileWhenItRecovers(String name) throws IOException {
        writeOrders(open());
        Path file = write(data.resolve(name));

        ShardLog shard = startAndCleanUp();

        assertThat(values(shard)).containsExactly("one");
        assertThat(file).hasContent("mine");
    }

    @ParameterizedTest
    @ValueSource(strings = {SegmentFiles.DELETED, SegmentFiles.REPLACED, SegmentFiles.CLEANED})
    void deletesItsOwnLeftoversWhenItRecovers(String suffix) throws IOException {
        writeOrders(open());
        Path inLog = write(data.resolve("Orders-0").resolve(SEGMENT + suffix));
        Path inDeletedLog = write(data.resolve("old-0.abc-delete").resolve(SEGMENT + suffix));

        assertThat(values(startAndCleanUp())).containsExactly("one");

        assertThat(inLog).doesNotExist();
        assertThat(inDeletedLog.getParent()).doesNotExist();
    }

    @Test
    void deletesOnlyItsOwnFilesOfADeletedLog() throws IOException {
        ShardLog shard = open();
        writeOrders(shard);
        write(data.resolve("Orders-0").resolve(SEGMENT + ".bak"));

        shard.delete(ORDERS);
        Logs.removeDue(shard, AFTER_EVERY_DELAY);

        assertThat(foreign()).singleElement().satisfies(left -> assertThat(new RealDisk().list(left))
                .containsExactly(SEGMENT + ".bak"));
    }

    /** The link gives the directory a second name, as a file system does that ignores case. */
    @Test
    void neverTakesOverTheDirectoryOfAnotherTopic() throws IOException {
        ShardLog shard = open();
        writeOrders(shard);
        Path link = Files.createSymbolicLink(data.resolve("orders-0"), data.resolve("Orders-0"));

        assertThatThrownBy(() -> shard.create(new TopicPartition("orders", 0), new Uuid(8, 8), Logs.SMALL, 0))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("Orders-0 exists and the file system ignores case");

        Files.delete(link);
        ShardLog restarted = startAndCleanUp();
        assertThat(restarted.partition(ORDERS).orElseThrow().topicId()).isEqualTo(ID);
        assertThat(values(restarted)).containsExactly("one");
    }

    @Test
    void neverTakesOverAnOperatorsDirectory() throws IOException {
        Path file = write(data.resolve("Orders-0/orders.csv"));

        assertThatThrownBy(() -> writeOrders(open()))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("Orders-0 exists and is not its log");

        assertThat(new RealDisk().list(file.getParent())).containsExactly("orders.csv");
    }

    @Test
    void createsALogWhereAnEarlierAttemptHasFailed() throws IOException {
        ShardLog shard = open();
        Files.createFile(Files.createDirectory(data.resolve("Orders-0")).resolve("partition.metadata"));

        writeOrders(shard);

        assertThat(values(shard)).containsExactly("one");
    }

    private ShardLog open() {
        return Logs.open(new RealDisk(), data, Logs.SMALL);
    }

    private ShardLog startAndCleanUp() {
        ShardLog shard = open();
        shard.partitions().forEach(PartitionLog::logEndOffset);
        Logs.commit(shard);
        Logs.sync(shard, shard.backgroundTicket());
        Logs.removeDue(shard, AFTER_EVERY_DELAY);
        return shard;
    }

    private List<Path> foreign() {
        return LogDirectories.open(new RealDisk(), List.of(data)).foreign();
    }

    private static void writeOrders(ShardLog shard) {
        Logs.append(shard.create(ORDERS, ID, Logs.SMALL, 0), Batches.of(0, "one"));
        Logs.commit(shard);
    }

    private static List<String> values(ShardLog shard) {
        PartitionLog log = shard.partition(ORDERS).orElseThrow();
        return Logs.values(log, 0, log.logEndOffset(), 1_000);
    }

    private static Path write(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "mine");
    }
}
