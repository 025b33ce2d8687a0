// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.store.DirectoryStore;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.StoredTopic;
import io.tailrace.log.LogConfig.RetentionConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which objects of a real directory count when a partition is attached. The timestamp of an object is its end offset. */
class RecoveredLogTest {
    private static final Uuid OLD_STORE = new Uuid(1, 2);
    private static final PartitionKey OLD_KEY = new PartitionKey(new Uuid(3, 4), "t", 0);
    private static final int RECORD_BYTES = 8;

    @TempDir
    private Path dir;

    private DirectoryStore store;
    private ClusterFolder old;
    private RemoteLog log = RemoteLog.empty(2, 0);
    private final LogFolder oldLog = LogFolder.of(OLD_KEY, log);
    private final List<RemoteSpan> committed = new ArrayList<>();
    private long nextNonce;

    @BeforeEach
    void open() {
        store = new DirectoryStore(dir, 60_000);
        old = new ClusterFolder(store, OLD_STORE, Optional.empty());
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void ignoresOrphansWithinTheDescriptionAndThoseOfEarlierLeadersAfterIt() throws IOException {
        commit(20);
        upload(30, 40, 1);
        upload(190, 195, 0);
        upload(200, 210, 1);

        RecoveredLog recovered = recover(2);

        assertThat(recovered.missing()).isEmpty();
        assertThat(recovered.partition().log().spans()).isEqualTo(log.spans());
    }

    @Test
    void addsTheUploadsAfterTheDescriptionAndPrefersTheLaterLeader() throws IOException {
        commit(1);
        upload(10, 15, 1); // a failed attempt
        RemoteSpan repeated = upload(10, 20, 1);
        upload(20, 40, 1); // its leader lost an unclean election
        RemoteSpan later = upload(20, 30, 3);

        RecoveredLog recovered = recover(1);

        assertThat(recovered.missing()).isEmpty();
        assertThat(recovered.partition().log().spans()).containsExactly(committed.getFirst(), repeated, later);
        assertThat(recovered.partition().leaderEpoch()).isEqualTo(3);
    }

    @Test
    void startsAtARecordedDeletionAlthoughItsObjectsAreStillThere() throws IOException {
        commit(20);
        log = log.trim(45);

        RecoveredLog recovered = recover(1);

        assertThat(recovered.partition().log().startOffset()).isEqualTo(45);
        assertThat(recovered.oldest()).contains(committed.get(4));
    }

    @Test
    void namesEachSingleLostObject() throws IOException {
        commit(20);
        for (RemoteSpan lost : committed) {
            Path file = file(lost);
            byte[] bytes = Files.readAllBytes(file);
            Files.delete(file);

            RecoveredLog recovered = recover(1);

            assertThat(recovered.missing())
                    .containsExactly("t-0: offsets " + lost.startOffset() + " to " + (lost.endOffset() - 1));
            assertThat(recovered.partition().log().startOffset()).isEqualTo(lost.startOffset() == 0 ? 10 : 0);
            Files.write(file, bytes);
        }
    }

    @Test
    void namesAHoleAfterTheDescription() throws IOException {
        commit(1);
        upload(20, 30, 1);
        assertThat(recover(1).missing()).containsExactly("t-0: offsets 10 to 29");

        Files.delete(file(committed.getFirst()));
        RecoveredLog recovered = recover(1);
        assertThat(recovered.missing()).containsExactly("t-0: offsets 0 to 9", "t-0: offsets 10 to 19");
        assertThat(recovered.partition().log().startOffset()).isEqualTo(20);
        assertThat(recovered.partition().log().endOffset()).isEqualTo(30);
    }

    @Test
    void knowsWhetherRetentionWouldDeleteTheFirstObjectOfAGroup() throws IOException {
        commit(20);
        log = log.trim(10);

        RecoveredLog recovered = recover(1);

        assertThat(recovered.exceeds(new RetentionConfig(true, 100, -1), 120)).isFalse();
        assertThat(recovered.exceeds(new RetentionConfig(true, 100, -1), 121)).isTrue();
        assertThat(recovered.exceeds(new RetentionConfig(true, -1, 19 * RECORD_BYTES), 0))
                .isFalse();
        assertThat(recovered.exceeds(new RetentionConfig(true, -1, 18 * RECORD_BYTES), 0))
                .isTrue();
    }

    @Test
    void theNewClusterReadsAGroupOfBothFoldersAndSweepsOnlyItsOwn() throws IOException {
        commit(10);
        upload(30, 35, 0);
        RemoteLog attached = recover(1).partition().log();
        upload(100, 110, 1); // the old cluster is still running
        List<Path> before = files();
        PartitionKey key = new PartitionKey(new Uuid(5, 6), "t", 0);
        ClusterFolder own = new ClusterFolder(store, new Uuid(7, 8), Optional.empty());
        LogFolder ownLog = LogFolder.of(key, attached);
        for (int start = 100; start < 200; start += 10) {
            attached = attached.append(upload(own, ownLog, attached.nextSiblings(), start, start + 10, 9), 9);
        }

        assertThat(attached.spans().get(1).isGroup()).isTrue();
        assertThat(own.index(ownLog, own.locate(ownLog, attached, 55).span()).startOffset())
                .isEqualTo(50);
        assertThat(new Sweep(own, image(key, attached)).log(key).missing()).isEmpty();
        assertThat(new Sweep(own, image(key, attached.trim(55))).log(key).missing())
                .isEmpty();
        new Sweep(own, image(key, attached.trim(200))).log(key);
        assertThat(files()).isEqualTo(before);
        assertThatThrownBy(() -> own.delete(ownLog.resolve(LogFolder.leaf(committed.getFirst()))))
                .hasMessageContaining("another cluster");
    }

    @Test
    void aDamagedDescriptionIsNotReplacedByAnOlderOne() throws IOException {
        Descriptions descriptions = new Descriptions(old);
        Descriptions.Entry first = descriptions.write(topic(1), 5, 0);
        Descriptions.Entry second = descriptions.write(topic(2), 6, 0);
        Path topics = dir.resolve("tiered-" + OLD_STORE).resolve("topics");
        assertThat(descriptions.newest().values()).containsExactly(second);

        Files.write(topics.resolve(second.name()), new byte[second.bytes()]);
        assertThatThrownBy(() -> descriptions.readLatest(second)).hasMessageContaining("checksum");

        descriptions.write(topic(3), 7, 0);
        descriptions.delete(first);
        assertThat(descriptions.readLatest(first).topic()).isEqualTo(topic(3));
    }

    private static ClusterImage image(PartitionKey key, RemoteLog log) {
        return ImageBuilder.apply(
                ClusterImage.empty("c"),
                List.of(
                        new MetadataRecord.TopicCreated(
                                "t", key.topicId(), List.of(PartitionImage.created(0, List.of(1))), Map.of()),
                        new MetadataRecord.RemoteLogChanged(key.topicId(), 0, log)));
    }

    private StoredTopic topic(int leaderEpoch) {
        return new StoredTopic(
                "t", OLD_KEY.topicId(), 1, Map.of(), Map.of(), 0, List.of(new StoredTopic.Partition(leaderEpoch, log)));
    }

    private RecoveredLog recover(int describedEpoch) throws IOException {
        return RecoveredLog.of(old, OLD_STORE, topic(describedEpoch), 0);
    }

    private void commit(int objects) throws IOException {
        for (int i = 0; i < objects; i++) {
            committed.add(upload(log.endOffset(), log.endOffset() + 10, 1));
            log = log.append(committed.getLast(), 1);
        }
    }

    private RemoteSpan upload(long start, long end, int leaderEpoch) throws IOException {
        return upload(old, oldLog, log.nextSiblings(), start, end, leaderEpoch);
    }

    private RemoteSpan upload(
            ClusterFolder folder, LogFolder logFolder, List<RemoteSpan> siblings, long start, long end, int leaderEpoch)
            throws IOException {
        ObjectIndex index = new ObjectIndex(
                start, end, List.of(new ObjectIndex.Block(0, RECORD_BYTES, 0, end, end)), List.of(), siblings);
        byte[] encoded = index.encode();
        RemoteSpan span =
                index.span(new RemoteSpan.ObjectRef(leaderEpoch, nextNonce++, RECORD_BYTES, encoded.length), 0);
        try (ObjectStore.Upload upload = folder.upload(logFolder.resolve(LogFolder.leaf(span)))) {
            upload.write(new byte[RECORD_BYTES], RECORD_BYTES);
            upload.write(encoded, encoded.length);
            upload.finish();
        }
        return span;
    }

    private Path file(RemoteSpan span) {
        return dir.resolve("tiered-" + OLD_STORE).resolve(oldLog.resolve(LogFolder.leaf(span)));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(dir)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }
}
