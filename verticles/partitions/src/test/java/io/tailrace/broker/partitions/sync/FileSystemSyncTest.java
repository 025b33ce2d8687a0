// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules run on a simulated kernel and clock; the last test calls the real kernel. */
class FileSystemSyncTest {

    private static final int EBADF = 9;
    private static final int ENOSPC = 28;

    @TempDir
    Path directory;

    private final List<DiskFile> files = new ArrayList<>();
    private final SimKernel kernel = new SimKernel();
    private final FileSystemSync sync = new FileSystemSync(() -> Optional.of(kernel), () -> kernel.nowNanos);

    private static final class SimKernel implements FileSystemSync.Kernel {
        String type = "ext4";
        long dirtyBytes;
        long nowNanos;
        long syncNanos = 1_000_000;
        int syncs;
        boolean fails;

        @Nullable
        FileChannel elsewhere;

        @Nullable
        FileChannel unwritten;

        @Override
        public String type(Path directory) {
            return type;
        }

        @Override
        public boolean contains(Path directory, FileChannel file) {
            return !file.equals(elsewhere);
        }

        @Override
        public long dirtyBytes() {
            return dirtyBytes;
        }

        @Override
        public int syncFileSystem(FileChannel file) {
            syncs++;
            nowNanos += syncNanos;
            return fails ? ENOSPC : 0;
        }

        @Override
        public boolean wasWritten(FileChannel file) {
            return !file.equals(unwritten);
        }
    }

    @BeforeEach
    void writeFilesAndPassTheFirstSyncs() {
        for (int i = 0; i < 3; i++) {
            DiskFile file = new RealDisk().open(directory.resolve(i + ".log"), Disk.OpenMode.CREATE);
            file.write(ByteBuffer.allocate(100), 0);
            files.add(file);
        }
        for (int i = 0; i < FileSystemSync.FIRST_SYNCS; i++) {
            assertThat(sync()).isFalse();
        }
    }

    @AfterEach
    void closeFiles() {
        files.forEach(DiskFile::close);
    }

    @Test
    void syncsAllFilesWithOneCall() {
        assertThat(sync()).isTrue();
        assertThat(kernel.syncs).isOne();
    }

    @ParameterizedTest
    @CsvSource({"nfs4", "fuse", "virtiofs", "overlay", "zfs"})
    void declinesOtherFileSystems(String type) {
        kernel.type = type;

        assertThat(sync()).isFalse();
        assertThat(kernel.syncs).isZero();
    }

    @Test
    void declinesIfAFileIsOnAnotherDisk() {
        kernel.elsewhere = channel(2);

        assertThat(sync()).isFalse();
    }

    @Test
    void declinesWhileMuchDataIsUnsynced() {
        kernel.dirtyBytes = FileSystemSync.MAX_DIRTY_BYTES + 1;
        assertThat(sync()).isFalse();

        kernel.dirtyBytes = 0;
        assertThat(sync()).isTrue();
    }

    @Test
    void noticesMuchUnsyncedDataAfterAMoment() {
        assertThat(sync()).isTrue();
        kernel.dirtyBytes = FileSystemSync.MAX_DIRTY_BYTES + 1;
        assertThat(sync()).isTrue();

        kernel.nowNanos += FileSystemSync.CLEAN_NANOS;
        assertThat(sync()).isFalse();
    }

    @Test
    void pausesAfterSlowSyncsButNotAfterOne() {
        kernel.syncNanos = 4 * FileSystemSync.SLOW_NANOS;
        for (int i = 0; i < 10; i++) {
            sync();
        }
        assertThat(kernel.syncs).isEqualTo(3);

        kernel.nowNanos += FileSystemSync.PAUSE_NANOS;
        assertThat(sync()).isTrue();
    }

    @Test
    void continuesAfterOneStallOfTheDisk() {
        kernel.syncNanos = 100 * FileSystemSync.SLOW_NANOS;
        sync();

        assertThat(sync()).isTrue();
    }

    @Test
    void continuesOnABusyDiskWhereSyncingEachFileIsSlowToo() {
        kernel.syncNanos = 2 * FileSystemSync.SLOW_NANOS;
        syncOrTakeSingly(100, FileSystemSync.SLOW_NANOS);
        kernel.nowNanos += FileSystemSync.PAUSE_NANOS;

        assertThat(syncOrTakeSingly(10 * FileSystemSync.COMPARE_EVERY, FileSystemSync.SLOW_NANOS))
                .isEqualTo(10);
    }

    @Test
    void pausesAgainOnceSyncingEachFileHasBecomeQuick() {
        kernel.syncNanos = 2 * FileSystemSync.SLOW_NANOS;
        syncOrTakeSingly(100, FileSystemSync.SLOW_NANOS);
        kernel.nowNanos += FileSystemSync.PAUSE_NANOS;

        syncOrTakeSingly(10 * FileSystemSync.COMPARE_EVERY, 1_000_000);

        assertThat(syncOrTakeSingly(10, 1_000_000)).isEqualTo(10);
    }

    @Test
    void leavesTheDecisionToEachFileIfTheCallFails() {
        kernel.fails = true;

        assertThat(sync()).isFalse();
        assertThat(sync()).isFalse();
        assertThat(kernel.syncs).as("it pauses after the failure").isOne();
    }

    @Test
    void failsIfOneFileWasNotWritten() {
        kernel.unwritten = channel(1);

        assertThatThrownBy(this::sync).isInstanceOf(StorageException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "Linux, 5.17.0, true",
        "Linux, 6.1.0-18-amd64, true",
        "Linux, 7.3, true",
        "Linux, 5.15.0-91-generic, false",
        "Linux, 4.18.0, false",
        "Linux, unknown, false",
        "Mac OS X, 15.1, false",
        "Windows 11, 10.0, false"
    })
    void needsAKernelThatReportsErrors(String system, String version, boolean expected) {
        assertThat(LinuxCalls.reportsErrors(system, version)).isEqualTo(expected);
    }

    @Test
    void callsTheRealKernel() throws IOException {
        assumeTrue(LinuxCalls.isSupported());
        FileSystemSync.Kernel linux = LinuxCalls.link().orElseThrow();
        FileChannel file = channel(0);

        assertThat(linux.contains(directory, file)).isTrue();
        assertThat(linux.contains(Path.of("/proc"), file)).isFalse();
        assertThat(linux.dirtyBytes()).isBetween(0L, 1L << 42);
        assertThat(linux.syncFileSystem(file)).isZero();
        assertThat(linux.wasWritten(file)).isTrue();

        file.close();
        assertThat(linux.syncFileSystem(file)).isEqualTo(EBADF);
        assertThat(linux.wasWritten(file)).isFalse();
    }

    private boolean sync() {
        return sync.sync(directory, files);
    }

    /** Returns how many of the syncs were declined. */
    private int syncOrTakeSingly(int times, long singlyNanos) {
        int declined = 0;
        for (int i = 0; i < times; i++) {
            if (!sync()) {
                sync.measuredSingly(singlyNanos);
                declined++;
            }
        }
        return declined;
    }

    private FileChannel channel(int file) {
        return files.get(file).channel().orElseThrow();
    }
}
