// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.RemoteSpan.ObjectRef;
import io.tailrace.cluster.replication.DeletionRule.LocalCopy;
import io.tailrace.log.LogConfig.RetentionConfig;
import io.tailrace.log.retention.RetainedSegment;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs random histories of one partition, in which uploads fail, objects and segments are lost, and sweeps have old
 * images. No deletion may take the last copy of a record that has not expired. The timestamp of a record is its offset.
 */
class DeletionRulePropertyTest {
    private static final long RETENTION_MS = 150;

    @Test
    void noDeletionTakesTheLastCopyOfARetainedRecord() {
        Set<String> deletions = new HashSet<>();
        for (long seed : TestOptions.seeds(100).toArray()) {
            History history = new History(seed, deletions);
            for (int step = 0; step < 1_000; step++) {
                history.step();
            }
        }
        assertThat(deletions).containsExactlyInAnyOrder("start", "local copy", "expired object", "orphan", "ended log");
    }

    private record Image(long version, RemoteLog remote, int leaderEpoch) {}

    private record Upload(long generation, RemoteSpan span) {}

    private static final class History {
        private final String seed;
        private final Random random;
        private final Set<String> deletions;
        private final List<Image> images = new ArrayList<>(List.of(new Image(0, RemoteLog.empty(0, 0), 0)));
        private final List<Upload> store = new ArrayList<>();
        private final List<Upload> inFlight = new ArrayList<>();
        private final List<Upload> listed = new ArrayList<>();
        private long localStart;
        private long highWatermark;

        History(long seed, Set<String> deletions) {
            this.seed = "-Dtailrace.seed=" + seed;
            this.random = new Random(seed);
            this.deletions = deletions;
        }

        void step() {
            switch (random.nextInt(12)) {
                case 0, 1 -> highWatermark += random.nextInt(8);
                case 2, 3, 4 -> upload();
                case 5, 6, 7 -> addUpload();
                case 8 -> applyRetention();
                case 9 -> deleteLocalCopy();
                case 10 -> sweep(images.get(random.nextBoolean() ? images.size() - 1 : random.nextInt(images.size())));
                default -> disturb();
            }
        }

        private void disturb() {
            int kind = random.nextInt(40);
            if (kind == 0) { // the topic gets a new remote log
                commit(RemoteLog.empty(images.size(), highWatermark), epoch() + 1);
                listed.clear();
            } else if (kind < 6 && !store.isEmpty()) {
                store.remove(random.nextInt(store.size()));
            } else if (kind < 10) { // the replica loses segments
                localStart = random.nextLong(localStart, highWatermark + 1);
            } else if (kind < 25) {
                commit(remote(), epoch() + 1);
            }
        }

        private void upload() {
            long from = remote().endOffset();
            long to = Math.min(highWatermark, from + 1 + random.nextInt(6));
            if (to > from) {
                ObjectRef object = new ObjectRef(epoch(), random.nextLong(), 1, 1);
                Upload upload = new Upload(remote().generation(), new RemoteSpan(0, from, to, 1, to - 1, object));
                store.add(upload);
                inFlight.add(upload);
            }
        }

        /** The controller adds an object only at the end, and only for the current epoch. */
        private void addUpload() {
            if (!inFlight.isEmpty()) {
                Upload upload = inFlight.remove(random.nextInt(inFlight.size()));
                if (canBeAdded(upload)) {
                    commit(remote().append(upload.span, epoch()), epoch());
                    listed.add(upload);
                }
            }
        }

        private boolean canBeAdded(Upload upload) {
            return upload.span.startOffset() == remote().endOffset()
                    && upload.span.object().leaderEpoch() == epoch();
        }

        private void applyRetention() {
            long from = Math.max(localStart, remote().endOffset());
            long start = DeletionRule.logStart(
                    remote(),
                    List.of(new RetainedSegment(from, highWatermark, highWatermark - from, highWatermark - 1)),
                    localStart,
                    highWatermark,
                    new RetentionConfig(true, RETENTION_MS, -1),
                    false,
                    highWatermark);
            if (start > remote().startOffset()) {
                assertThat(start).as(seed).isLessThanOrEqualTo(highWatermark - RETENTION_MS);
                commit(remote().trim(start), epoch());
                listed.removeIf(it -> it.span.endOffset() <= start);
                deletions.add("start");
            }
        }

        /** The replica's view of its retention, its holes and its leader is arbitrary. */
        private void deleteLocalCopy() {
            long committed = anyOffset();
            LocalCopy rule = new LocalCopy(
                    remote(),
                    committed,
                    anyOffset(),
                    anyOffset(),
                    random.nextBoolean(),
                    anyOffset(),
                    random.nextBoolean());
            long foundEnd = Math.max(localStart, remote().startOffset());
            while (foundEnd < highWatermark && isInStore(foundEnd)) {
                foundEnd++;
            }
            long end = Math.max(
                    DeletionRule.orderedEnd(remote(), committed),
                    Math.max(rule.deletableEnd(foundEnd), rule.skippableEnd(foundEnd)));
            assertThat(end).as(seed).isLessThanOrEqualTo(committed);
            for (; localStart < end; localStart++) {
                if (localStart >= remote().startOffset()) {
                    assertThat(listed).as(seed).anyMatch(it -> has(it, localStart) && store.contains(it));
                    deletions.add("local copy");
                }
            }
        }

        /** Like a listing, it also finds the uploads that the controller has not added. */
        private boolean isInStore(long offset) {
            return (offset < remote().endOffset() ? listed : inFlight)
                    .stream().anyMatch(it -> has(it, offset) && store.contains(it));
        }

        private static boolean has(Upload upload, long offset) {
            return upload.span.startOffset() <= offset && offset < upload.span.endOffset();
        }

        private void sweep(Image image) {
            for (Upload upload : List.copyOf(store)) {
                boolean hasEnded = DeletionRule.hasEnded(upload.generation, image.remote, image.version);
                if (hasEnded || (upload.generation == image.remote.generation() && isGarbage(image, upload.span))) {
                    assertThat(listed.contains(upload) || canBeAdded(upload))
                            .as("%s: %s is deleted under %s", seed, upload, image)
                            .isFalse();
                    store.remove(upload);
                    boolean hasExpired = upload.span.endOffset() <= image.remote.startOffset();
                    deletions.add(hasEnded ? "ended log" : hasExpired ? "expired object" : "orphan");
                }
            }
        }

        private static boolean isGarbage(Image image, RemoteSpan object) {
            RemoteSpan place = image.remote.spans().stream()
                    .filter(it -> it.startOffset() < object.endOffset() && object.endOffset() <= it.endOffset())
                    .findFirst()
                    .orElse(null);
            return DeletionRule.isGarbage(
                    image.remote,
                    image.leaderEpoch,
                    object.endOffset(),
                    object.object().leaderEpoch(),
                    place,
                    span -> span.object().equals(object.object()));
        }

        private long anyOffset() {
            return random.nextLong(highWatermark + 1);
        }

        private void commit(RemoteLog remote, int leaderEpoch) {
            images.add(new Image(images.size(), remote, leaderEpoch));
        }

        private RemoteLog remote() {
            return images.getLast().remote;
        }

        private int epoch() {
            return images.getLast().leaderEpoch;
        }
    }
}
