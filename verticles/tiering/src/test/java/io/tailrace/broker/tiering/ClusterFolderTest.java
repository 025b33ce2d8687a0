// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.DirectoryStore;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.txn.AbortedTransaction;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Objects in a real directory: how they are written, read and swept. */
class ClusterFolderTest {
    private static final Uuid STORE_ID = new Uuid(1, 2);
    private static final PartitionKey KEY = new PartitionKey(new Uuid(3, 4), "t", 0);
    private static final int LEADER_EPOCH = 5;
    private static final Optional<String> SECRET = Optional.of("the secret of the tests");

    /** An object of format 1 with the offsets 0 and 1, and an aborted transaction. */
    private static final String PLAIN_SAMPLE =
            "AAAAAAAAAAAAAABNAAAABAIerijRAAAAAAABAAAAAAAAAGQAAAAAAAAAZf//////////////////AAAA"
                    + "AhoAAAABDnByaXZhdGUAGgACAgEOcHJpdmF0ZQABAAAAAAAAAAAAAAAAAAAAZQAAAAEAAABZM5hnjQAA"
                    + "AAAAAAACAAAAAAAAAGUAAAABAAAAAAAAAAcAAAAAAAAAAAAAAAAAAAAJANkAZ9U=";

    private static final String ENCRYPTED_SAMPLE =
            "wmb/UNpkGMeDgKBA8vN1M8nkR66u0uxiZkljZ673EANGN33U0uObDz/TIMlUbYRvP73J0MD9V5p8W2vl"
                    + "HKk0TjaqJbrULbg9VRLxtEHp6iph//ayh1WTM6ERYoCCCpe9LLcg69G1UBZTrU2ZI8lU1G4+vlQ32G/0"
                    + "vpiVSHbKL40M9TK1YuMdS6/8SKNjXVRIGKpvLPTKaY0xPTpd+VJmWBR763bpe/hPsMeDtYBPVyxAKYKL" + "qSEx";

    @TempDir
    private Path dir;

    private int pauses;
    private DirectoryStore store;
    private ClusterFolder folder;
    private RemoteLog log = RemoteLog.empty(2, 0);
    private final LogFolder logFolder = LogFolder.of(KEY, log);
    private final List<AbortedTransaction> aborted = List.of(new AbortedTransaction(7, 0, 9, 0));

    @BeforeEach
    void open() throws IOException {
        store = new DirectoryStore(dir, 60_000);
        folder = new ClusterFolder(store, STORE_ID, Optional.empty());
        folder.create();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void rejectsAnotherStoreAndAnotherSecret() throws IOException {
        folder.check();
        assertThatThrownBy(new ClusterFolder(store, new Uuid(1, 3), Optional.empty())::check)
                .hasMessageContaining("the same place on all nodes");
        assertThatThrownBy(new ClusterFolder(store, STORE_ID, SECRET)::check)
                .hasMessageContaining("remote.storage.secret");
    }

    @Test
    void severalThreadsCanWriteTheSameNote() throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
            for (int i = 0; i < 50; i++) {
                String name = "notes/" + i;
                Callable<Boolean> write = () -> {
                    folder.writeNote(name);
                    return folder.exists(name);
                };
                assertThat(threads.invokeAll(Collections.nCopies(4, write))).allMatch(Future::resultNow);
            }
        }
    }

    /** Aiven's issue 590 and KAFKA-16780: one object has the records, their index and their aborted transactions. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesAndReadsTheFirstFormat(boolean isEncrypted) throws IOException {
        folder = isEncrypted ? new ClusterFolder(store, STORE_ID, SECRET) : folder;
        RemoteSpan span = upload(LEADER_EPOCH, 1).object();

        assertThat(files()).containsExactly("00000000000000000002-5-0000000000000001-89");
        byte[] stored = Files.readAllBytes(path(span));
        assertThat(Base64.getEncoder().encodeToString(stored)).isEqualTo(isEncrypted ? ENCRYPTED_SAMPLE : PLAIN_SAMPLE);
        assertThat(new String(stored, StandardCharsets.ISO_8859_1).contains("private"))
                .isNotEqualTo(isEncrypted);
        assertThat(folder.index(logFolder, span).aborted()).isEqualTo(aborted);
        assertThat(ByteBuffer.wrap(read(span))).isEqualTo(batch());
        assertThat(pauses).as("chances to yield to syncs").isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void findsEachChangedByteAndEachTruncation(boolean isEncrypted) throws IOException {
        folder = isEncrypted ? new ClusterFolder(store, STORE_ID, SECRET) : folder;
        RemoteSpan span = upload(LEADER_EPOCH, 1).object();
        ObjectIndex index = folder.index(logFolder, span);
        byte[] stored = Files.readAllBytes(path(span));

        for (int position = 0; position < stored.length; position++) {
            byte[] changed = stored.clone();
            changed[position] ^= 1;
            for (byte[] damaged : List.of(changed, Arrays.copyOf(stored, position))) {
                Files.delete(path(span)); // ext4 syncs a file that is overwritten
                Files.write(path(span), damaged);
                assertThatThrownBy(() -> read(span)).isInstanceOf(DamagedObjectException.class);
                assertThatThrownBy(() -> folder.verify(logFolder.resolve(LogFolder.leaf(span)), index, span.object()))
                        .isInstanceOf(DamagedObjectException.class);
            }
        }
    }

    @Test
    void aLostObjectHidesNoOtherMemberOfItsGroups() throws IOException {
        for (int i = 0; i < 1 + 256; i++) {
            RemoteChange.Add add = upload(LEADER_EPOCH, -i);
            log = log.append(add.object(), add.lastEpoch());
        }
        RemoteSpan group = log.spans().getLast();
        List<RemoteSpan> members = folder.members(logFolder, group);
        List<RemoteSpan> objects = folder.members(logFolder, members.getLast());

        Files.delete(path(group));

        assertThat(group.level()).isEqualTo(2);
        assertThat(folder.members(logFolder, group)).isEqualTo(members);
        assertThat(folder.members(logFolder, members.getLast())).isEqualTo(objects);
        Files.delete(path(objects.getFirst()));
        assertThatThrownBy(() -> folder.members(logFolder, group)).hasMessageContaining("is missing");
    }

    /** Other bytes under the same name would reuse the nonces of the encryption. */
    @Test
    void aLostObjectIsWrittenAgainWithTheSameBytes() throws IOException {
        for (int i = 0; i < 1 + 256 + 17; i++) {
            RemoteChange.Add add = upload(LEADER_EPOCH, i);
            log = log.append(add.object(), add.lastEpoch());
        }
        for (int number : List.of(0, 1, 16, 32, 255, 256, 272, 273)) {
            long offset = 2L * number;
            Path file = path(folder.locate(logFolder, log, offset).span());
            byte[] original = Files.readAllBytes(file);
            Files.delete(file);

            ByteBuffer batch = batch(offset, "private".getBytes(StandardCharsets.UTF_8));
            rewrite(offset, List.of(segment(batch, offset, offset + 2)));

            assertThat(file).as("object %d", number).hasBinaryContent(original);
        }
    }

    @Test
    void aDamagedObjectIsWrittenAgainAfterItsSiblingsHaveExpired() throws IOException {
        int lastOfGroup = RemoteSpan.FAN_OUT;
        long offset = 2L * lastOfGroup;
        for (int i = 0; i < lastOfGroup; i++) {
            RemoteChange.Add add = upload(LEADER_EPOCH, i);
            log = log.append(add.object(), add.lastEpoch());
        }
        // The object is large, so that the damage and the index lie in different frames of the encryption.
        ByteBuffer large = batch(offset, new byte[ObjectWriter.BLOCK_BYTES]);
        RemoteSpan span = upload(large.duplicate(), LEADER_EPOCH, lastOfGroup).object();
        log = log.append(span, 4).trim(2);
        log = log.split(folder.members(logFolder, log.spans().getFirst())).trim(4);
        byte[] original = Files.readAllBytes(path(span));
        byte[] damaged = original.clone();
        damaged[200] ^= 1;
        Files.write(path(span), damaged);

        rewrite(offset, List.of(segment(large, offset, offset + 2)));

        assertThat(Arrays.equals(Files.readAllBytes(path(span)), original)).isTrue();
    }

    @Test
    void aReplicaWithOtherSegmentsWritesTheSameObject() throws IOException {
        List<ByteBuffer> batches = List.of(
                batch(0, new byte[200_000]),
                batch(2, new byte[200_000]),
                batch(4, new byte[1_200_000]),
                batch(6, new byte[10]));
        ByteBuffer all = ByteBuffer.allocate(4_000_000);
        batches.forEach(batch -> all.put(batch.duplicate()));
        ReadForUpload.Reply whole = segment(all.flip(), 0, 8);
        RemoteSpan span = new ObjectWriter(folder, logFolder, nanos -> {})
                .write(log, whole, LEADER_EPOCH, 1, 0)
                .object();
        whole.records().release();
        log = log.append(span, 4);
        byte[] original = Files.readAllBytes(path(span));
        Files.write(path(span), new byte[1]);

        rewrite(
                0,
                IntStream.range(0, 4)
                        .mapToObj(i -> segment(batches.get(i), 2L * i, 2L * i + 2))
                        .toList());

        assertThat(folder.index(logFolder, span).blocks()).hasSize(3);
        assertThat(Arrays.equals(Files.readAllBytes(path(span)), original)).isTrue();
    }

    private void rewrite(long offset, List<ReadForUpload.Reply> reads) throws IOException {
        try {
            new ObjectWriter(folder, logFolder, nanos -> {}).rewrite(folder.locate(logFolder, log, offset), reads);
        } finally {
            reads.forEach(read -> read.records().release());
        }
    }

    private byte[] read(RemoteSpan span) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        folder.read(
                logFolder.resolve(LogFolder.leaf(span)),
                folder.index(logFolder, span).blocks(),
                (block, position, bytes) -> all.write(bytes.array(), 0, bytes.remaining()));
        return all.toByteArray();
    }

    @Test
    void uploadsNoCorruptBatch() throws IOException {
        for (int position : List.of(7, 8, 11, 15, 16, 30, batch().remaining() - 1)) {
            ByteBuffer corrupt = batch();
            corrupt.put(position, (byte) (corrupt.get(position) ^ 0x40));
            assertThatThrownBy(() -> upload(corrupt, LEADER_EPOCH, 1))
                    .as("byte %d", position)
                    .isInstanceOf(StorageException.class);
        }
        assertThat(files()).isEmpty();
    }

    @Test
    void anUploadThatFailsItsCheckLeavesNoObject() throws IOException {
        ObjectStore unreadable = new ObjectStore() {
            @Override
            public Upload create(String name) throws IOException {
                return store.create(name);
            }

            @Override
            public byte[] read(String name, long position, int length) throws IOException {
                throw new IOException("no response");
            }

            @Override
            public void list(String folder, Consumer<String> leaves) throws IOException {
                store.list(folder, leaves);
            }

            @Override
            public void delete(String name) throws IOException {
                store.delete(name);
            }

            @Override
            public void close() {}
        };
        folder = new ClusterFolder(unreadable, STORE_ID, Optional.empty());

        assertThatThrownBy(() -> upload(LEADER_EPOCH, 1)).hasMessage("no response");

        assertThat(files()).isEmpty();
    }

    @Test
    void aSweepDeletesExactlyTheObjectsThatNoImageCanList() throws IOException {
        List<String> listed = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            if (i % 7 == 0) {
                upload(LEADER_EPOCH - i % 2, 99); // an orphan, in a group or not
            }
            RemoteChange.Add add = upload(LEADER_EPOCH, i);
            log = log.append(add.object(), add.lastEpoch());
            listed.add(LogFolder.leaf(add.object()));
        }
        upload(LEADER_EPOCH - 1, 99);
        listed.add(LogFolder.leaf(upload(LEADER_EPOCH, 99).object())); // the leader may still add it
        Files.createFile(logDirectory().resolve(listed.get(20) + ".tmp"));
        listed.add(Files.createFile(logDirectory().resolve("notes.txt"))
                .getFileName()
                .toString());
        log = log.trim(11);

        assertThat(new Sweep(folder, image(true)).log(KEY).missing()).isEmpty();
        assertThat(files()).isEqualTo(listed.subList(5, listed.size()));

        Files.delete(logDirectory().resolve(listed.get(21)));
        Files.delete(logDirectory().resolve(listed.get(39)));
        assertThat(new Sweep(folder, image(true)).log(KEY).missing())
                .as("missing objects")
                .map(LogFolder::leaf)
                .containsExactlyInAnyOrder(listed.get(21), listed.get(39));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOrphanDoesNotHideAMissingObjectOfTheSameGroup(boolean hasOtherSize) throws IOException {
        List<String> listed = new ArrayList<>();
        for (int i = 0; i < 1 + 16; i++) {
            RemoteChange.Add add = upload(LEADER_EPOCH, i);
            log = log.append(add.object(), add.lastEpoch());
            listed.add(LogFolder.leaf(add.object()));
        }
        String orphan =
                hasOtherSize ? LogFolder.leaf(7, LEADER_EPOCH, 99, 50) : LogFolder.leaf(8, LEADER_EPOCH, 99, 89);
        Files.createFile(logDirectory().resolve(orphan));
        Files.delete(logDirectory().resolve(listed.remove(9)));

        assertThat(log.spans().getLast().isGroup()).isTrue();
        assertThat(new Sweep(folder, image(true)).log(KEY).missing())
                .as("missing objects")
                .hasSize(1);
        assertThat(files()).isEqualTo(listed);
    }

    @Test
    void aSweepWorksInShortSteps() throws IOException {
        Files.createDirectories(logDirectory());
        for (int end = 1; end <= Sweep.MAX_DELETIONS + 3; end++) {
            Files.createFile(logDirectory().resolve(LogFolder.leaf(end, LEADER_EPOCH, 1, 1)));
        }
        log = log.trim(1_000);

        assertThat(new Sweep(folder, image(true)).log(KEY).isComplete()).isFalse();
        assertThat(files()).hasSize(3);
        assertThat(new Sweep(folder, image(true)).log(KEY).isComplete()).isTrue();
        assertThat(files()).isEmpty();
    }

    @Test
    void oneFailedUploadIsNoSignOfALaterState() throws IOException {
        StoreAhead ahead = new StoreAhead(folder);
        RemoteLog known = log;
        RemoteChange.Add first = upload(LEADER_EPOCH, 1);
        upload(LEADER_EPOCH - 1, 2);
        assertThat(ahead.hasLaterObjects(logFolder, known, LEADER_EPOCH)).isFalse();
        assertThat(ahead.hasLaterObjects(logFolder, known, LEADER_EPOCH - 1)).isTrue();

        log = log.append(first.object(), first.lastEpoch());
        upload(LEADER_EPOCH, 3);
        assertThat(ahead.hasLaterObjects(logFolder, known, LEADER_EPOCH)).isTrue();
        assertThat(ahead.newestGeneration()).isEqualTo(log.generation());

        ahead.mark();
        assertThat(new Sweep(folder, image(false)).endedLogs()).isZero();
        new Sweep(folder, image(true)).log(KEY);
        assertThat(files()).hasSize(3);
    }

    /** Redpanda's issue 15171: an interrupted deletion is completed. */
    @Test
    void aLogIsDeletedOnlyByAnImageThatHasSeenItsEnd() throws IOException {
        upload(LEADER_EPOCH, 1);
        assertThat(new Sweep(folder, ClusterImage.empty("")).endedLogs()).isZero();
        assertThat(new Sweep(folder, image(true)).endedLogs()).isZero();
        assertThat(files()).hasSize(1);

        assertThat(new Sweep(folder, image(false)).endedLogs()).isOne();
        assertThat(logDirectory()).doesNotExist();
        folder.check();
    }

    private ClusterImage image(boolean hasTopic) {
        List<Integer> one = List.of(1);
        PartitionImage partition =
                new PartitionImage(0, one, one, List.of(), List.of(), List.of(), List.of(), 1, LEADER_EPOCH, 0);
        ClusterImage image = ImageBuilder.apply(
                ClusterImage.empty(""),
                List.of(
                        new MetadataRecord.TopicCreated("t", KEY.topicId(), List.of(partition), Map.of()),
                        new MetadataRecord.RemoteLogChanged(KEY.topicId(), 0, log)));
        return hasTopic ? image : ImageBuilder.apply(image, List.of(new MetadataRecord.TopicDeleted(KEY.topicId())));
    }

    private ByteBuffer batch() {
        return batch(log.endOffset(), "private".getBytes(StandardCharsets.UTF_8));
    }

    private static ByteBuffer batch(long baseOffset, byte[] value) {
        return MemoryRecords.withRecords(
                        baseOffset, Compression.NONE, 4, new SimpleRecord(100, value), new SimpleRecord(101, value))
                .buffer();
    }

    private RemoteChange.Add upload(int leaderEpoch, long nonce) throws IOException {
        return upload(batch(), leaderEpoch, nonce);
    }

    private RemoteChange.Add upload(ByteBuffer batch, int leaderEpoch, long nonce) throws IOException {
        ReadForUpload.Reply read = segment(batch, log.endOffset(), log.endOffset() + 2);
        try {
            return new ObjectWriter(folder, logFolder, nanos -> pauses++).write(log, read, leaderEpoch, nonce, 0);
        } finally {
            read.records().release();
        }
    }

    private ReadForUpload.Reply segment(ByteBuffer batches, long from, long to) {
        int bytes = batches.remaining();
        SharedFile file = new SharedFile(new RealDisk().open(dir.resolve("segment" + from), Disk.OpenMode.TRUNCATE));
        file.file().write(batches, 0);
        LogRead.Records records = new LogRead.Records(List.of(new LogSlice.OfFile(file, 0, bytes)), bytes, from, to);
        return new ReadForUpload.Reply(Errors.NONE, records, aborted, new TreeMap<>(Map.of(from, 4)));
    }

    private Path logDirectory() {
        return dir.resolve("tiered-AAAAAAAAAAEAAAAAAAAAAg/AAAAAAAAAAMAAAAAAAAABA.0.2");
    }

    private Path path(RemoteSpan span) {
        return logDirectory().resolve(LogFolder.leaf(span));
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(logDirectory())) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
