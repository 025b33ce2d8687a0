// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.DirectoryStore;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.tiering.FolderKeys.Marker;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class RewritePassTest {
    private static final Uuid STORE_ID = new Uuid(1, 2);
    private static final String OLD = "the old secret, which leaked";
    private static final String NEW = "the new secret of the tests";

    @TempDir
    private Path dir;

    private DirectoryStore store;
    private RemoteLog log = RemoteLog.empty(2, 0);
    private final LogFolder logFolder = new LogFolder(new Uuid(3, 4), 0, 2);
    private final List<RemoteSpan> objects = new ArrayList<>();

    @BeforeEach
    void open() {
        store = new DirectoryStore(dir, 60_000);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {Secrets.NONE, OLD})
    @Tag("cluster")
    void nodesReadEachOthersObjectsUntilOnlyTheNewSecretIsNeeded(String previous) throws IOException {
        ClusterFolder before = create(previous);
        ClusterFolder during = folder(store, NEW, previous);
        ClusterFolder after = folder(store, NEW);
        upload(during, 2_500_000);
        verifyAll(before);
        verifyAll(during);

        Marker changing = begin(during);
        upload(during, 100);
        verifyAll(during);
        assertThatThrownBy(before::check).isNotInstanceOf(DamagedObjectException.class);
        assertThatThrownBy(after::check).hasMessageContaining("still need");

        RewritePass first = new RewritePass(changing);
        first.step(during);
        assertThat(first.remaining()).isEqualTo(4);
        while (!first.isDone()) {
            first.step(during);
            verifyAll(during);
        }
        assertThat(first.isClean()).isFalse();
        assertThat(run(during, changing).isClean()).isTrue();
        during.keys().changeMarker(changing, Marker.of(changing.key()));

        after.check();
        verifyAll(after);
        assertThatThrownBy(() -> verifyAll(before)).isInstanceOf(DamagedObjectException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {Secrets.NONE, OLD})
    @Tag("cluster")
    void aReadSurvivesARewriteBeforeAnyOfItsRequests(String previous) throws IOException {
        create(previous);
        ClusterFolder during = folder(store, NEW, previous);
        Marker changing = begin(during);
        byte[] original = Files.readAllBytes(path(0));
        Interrupted interrupted = new Interrupted();
        ClusterFolder reader = folder(interrupted, NEW, previous);
        for (int request = 1; interrupted.readsLeft <= 0; request++) {
            Files.write(path(0), original);
            interrupted.readsLeft = request;
            interrupted.action = () -> run(during, changing);
            verify(reader, objects.getFirst());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Secrets.NONE, OLD})
    @Tag("cluster")
    void aFailureAtAnyRequestLeavesAllObjectsReadable(String previous) throws IOException {
        create(previous);
        ClusterFolder during = folder(store, NEW, previous);
        Marker changing = begin(during);
        byte[] original = Files.readAllBytes(path(0));
        Interrupted interrupted = new Interrupted();
        ClusterFolder writer = folder(interrupted, NEW, previous);
        interrupted.action = () -> {
            throw new IOException("the store is down");
        };
        for (int request = 1; interrupted.readsLeft <= 0; request++) {
            Files.write(path(0), original);
            interrupted.readsLeft = request;
            try {
                assertThat(run(writer, changing).damages()).isEmpty();
            } catch (IOException failed) {
                assertThat(failed).hasMessage("the store is down");
            }
            verifyAll(during);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Secrets.NONE, OLD})
    void aDamagedObjectStaysAsItIsAndKeepsTheChangeOpen(String previous) throws IOException {
        create(previous);
        ClusterFolder during = folder(store, NEW, previous);
        Marker changing = begin(during);
        byte[] damaged = Files.readAllBytes(path(0));
        damaged[20_000] ^= 1;
        Files.write(path(0), damaged);

        run(during, changing);
        RewritePass second = run(during, changing);

        assertThat(second.isClean()).isFalse();
        assertThat(second.remaining()).isOne();
        assertThat(second.damages()).singleElement().asString().contains(LogFolder.leaf(objects.getFirst()));
        assertThat(path(0)).hasBinaryContent(damaged);
    }

    @ParameterizedTest
    @ValueSource(strings = {Secrets.NONE, OLD})
    void damageIsReportedAcrossPassesUntilTheObjectIsRepairedOrDeleted(String previous) throws IOException {
        create(previous);
        ClusterFolder during = folder(store, NEW, previous);
        String name = logFolder.resolve(LogFolder.leaf(objects.getFirst()));
        byte[] content = during.read(name, 0, 100_000);
        for (int object = 0; object < 2; object++) {
            byte[] damaged = Files.readAllBytes(path(object));
            damaged[damaged.length - 1] ^= 1;
            Files.write(path(object), damaged);
        }
        RewritePass pass = run(during, begin(during)).next();
        pass.forgetRepaired(during);
        assertThat(pass.damages()).hasSize(2);

        Files.delete(path(1));
        pass.forgetRepaired(during);
        assertThat(pass.damages()).singleElement().asString().contains(name);

        try (ObjectStore.Upload upload = during.replace(name)) {
            upload.write(content, content.length);
            upload.finish();
        }
        pass.forgetRepaired(during);
        assertThat(pass.damages()).isEmpty();
    }

    @Test
    @Tag("cluster")
    void theEndOfAnEarlierChangeIsNotAnnouncedAsTheEndOfTheLatest() throws IOException {
        create(Secrets.NONE);
        Marker earlier = begin(folder(store, OLD, Secrets.NONE));
        ClusterFolder during = folder(store, NEW, OLD, Secrets.NONE);
        String wanted = during.keys().current();
        Marker between = Marker.of(earlier.key());

        assertThat(SecretRotation.describePass(run(during, earlier).next(), wanted))
                .anyMatch(it -> it.contains("an earlier change") && it.contains("pass 2"));
        assertThat(during.keys().changeMarker(earlier, between)).isTrue();
        assertThat(SecretRotation.describeChange(between, wanted))
                .contains("still need remote.storage.previous.secrets")
                .doesNotContain("have the new secret");

        Marker latest = begin(during);
        assertThat(during.keys().changeMarker(earlier, between)).isFalse();
        assertThat(SecretRotation.describePass(run(during, latest), wanted)).noneMatch(it -> it.contains("earlier"));
        assertThat(SecretRotation.describeChange(Marker.of(wanted), wanted)).contains("have the new secret");
    }

    @Test
    void aPlainObjectIsRejectedOnceTheStoreIsEncrypted() throws IOException {
        create(Secrets.NONE);
        ClusterFolder during = folder(store, NEW, Secrets.NONE);
        byte[] plain = Files.readAllBytes(path(0));
        Marker changing = begin(during);
        run(during, changing);
        Marker done = Marker.of(changing.key());
        during.keys().changeMarker(changing, done);

        Files.write(path(0), plain);

        assertThatThrownBy(() -> verifyAll(during)).isInstanceOf(DamagedObjectException.class);
        run(during, done);
        assertThat(path(0)).hasBinaryContent(plain);
    }

    @Test
    void anUploadFailsIfTheKeyChangesMeanwhile() throws IOException {
        create(OLD);
        ClusterFolder during = folder(store, NEW, OLD);
        try (ObjectStore.Upload upload = during.upload("late")) {
            upload.write(new byte[1], 1);
            begin(during);
            Throwable failure = catchThrowable(upload::finish);
            assertThat(failure).hasMessageContaining("has changed");

            TieringStatus status = new TieringStatus();
            status.failed(TieringStatus.Operation.UPLOAD, "late", failure);
            assertThat(status.problems(true)).isEmpty();
        }
    }

    @Test
    void aMissingSecretOfAnAttachedFolderIsNoDamage() throws IOException {
        create(OLD);
        String name = ClusterFolder.foreign(STORE_ID, logFolder.resolve(LogFolder.leaf(objects.getFirst())));
        Uuid own = new Uuid(5, 6);

        assertThat(new ClusterFolder(store, own, new Secrets(Optional.of(NEW), List.of(OLD))).read(name, 0, 8))
                .hasSize(8);
        assertThatThrownBy(() -> new ClusterFolder(store, own, Optional.of(NEW)).read(name, 0, 8))
                .isNotInstanceOf(DamagedObjectException.class)
                .hasMessageContaining("remote.storage.previous.secrets");
    }

    private static ClusterFolder folder(ObjectStore store, String secret, String... previous) {
        return new ClusterFolder(
                store,
                STORE_ID,
                new Secrets(Optional.of(secret).filter(it -> !it.equals(Secrets.NONE)), List.of(previous)));
    }

    private ClusterFolder create(String secret) throws IOException {
        ClusterFolder folder = folder(store, secret);
        folder.create();
        upload(folder, 60_000);
        upload(folder, 100);
        return folder;
    }

    private static Marker begin(ClusterFolder folder) throws IOException {
        Marker from = folder.check();
        Marker to = new Marker(folder.keys().current(), from.key());
        folder.keys().changeMarker(from, to);
        return to;
    }

    private static RewritePass run(ClusterFolder folder, Marker marker) throws IOException {
        RewritePass pass = new RewritePass(marker);
        while (!pass.isDone()) {
            pass.step(folder);
        }
        return pass;
    }

    private void upload(ClusterFolder folder, int valueBytes) throws IOException {
        RemoteChange.Add add = Uploads.oneRecord(folder, logFolder, log, valueBytes, dir.resolve("segment"));
        log = log.append(add.object(), add.lastEpoch());
        objects.add(add.object());
    }

    private void verifyAll(ClusterFolder folder) throws IOException {
        for (RemoteSpan span : objects) {
            verify(folder, span);
        }
    }

    private void verify(ClusterFolder folder, RemoteSpan span) throws IOException {
        folder.verify(logFolder.resolve(LogFolder.leaf(span)), folder.index(logFolder, span), span.object());
    }

    private Path path(int object) {
        return dir.resolve(ClusterFolder.PREFIX + STORE_ID)
                .resolve(logFolder.resolve(LogFolder.leaf(objects.get(object))));
    }

    private interface Action {
        void run() throws IOException;
    }

    /** The store, with an action before one of its reads. */
    private final class Interrupted implements ObjectStore {
        private int readsLeft;
        private Action action = () -> {};

        @Override
        public byte[] read(String name, long position, int length) throws IOException {
            if (--readsLeft == 0) {
                action.run();
            }
            return store.read(name, position, length);
        }

        @Override
        public Upload create(String name) throws IOException {
            return store.create(name);
        }

        @Override
        public Upload replace(String name, String scratch) throws IOException {
            return store.replace(name, scratch);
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
    }
}
