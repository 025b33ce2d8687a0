// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.support.Eventually;
import io.tailrace.support.LogLines;
import io.tailrace.support.Minio;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/**
 * The behaviour that a directory and a bucket share, and the faults of buckets. {@code -Dtailrace.s3.endpoint=URL} runs the common tests against
 * that server; it needs a bucket named {@code bucket}, the key {@code test} and the secret {@code test-secret}.
 */
@Tag("slow")
final class ObjectStoreTest {

    private static final long TIMEOUT_MS = 60_000;
    private static final S3Login LOGIN = new S3Login("test", "test-secret", "");
    private static final StoreKey KEY = new StoreKey(new byte[32]);

    private static Vertx vertx;

    @TempDir
    private Path dir;

    @BeforeAll
    static void start() {
        vertx = Vertx.vertx();
    }

    @AfterAll
    static void stop() {
        vertx.close().await();
    }

    private ObjectStore open(String kind) {
        String server = System.getProperty("tailrace.s3.endpoint");
        return kind.equals("directory")
                ? new DirectoryStore(dir.resolve("new"), TIMEOUT_MS)
                : open(server == null ? new SmallBucket(vertx).endpoint : URI.create(server), "bucket", TIMEOUT_MS);
    }

    private ObjectStore open(URI endpoint, String bucket, long timeoutMs) {
        return new StoreAddress.InBucket(
                        endpoint, "us-east-1", bucket, "für uns/" + dir.getFileName() + "/", () -> LOGIN)
                .open(vertx, timeoutMs, dir);
    }

    private static void write(ObjectStore store, String name, byte[] content) throws IOException {
        try (EncryptedUpload upload = new EncryptedUpload(store, KEY, name)) {
            upload.write(ByteBuffer.wrap(content));
            upload.finish();
        }
    }

    private static byte[] read(ObjectStore store, String name, long position, int length) throws IOException {
        return new DecryptedRange(store, KEY, name, position, length).readAllBytes();
    }

    private static List<String> list(ObjectStore store, String folder) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(folder, names::add);
        return names;
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory", "bucket"})
    @Tag("cluster")
    void returnsAnyRangeOfAnEncryptedObject(String kind) throws IOException {
        Random random = new Random(1);
        try (ObjectStore store = open(kind)) {
            for (int size : new int[] {1, 16_383, 16_384, 16_385, 4 << 20, 5_000_000}) {
                byte[] content = new byte[size];
                random.nextBytes(content);
                write(store, "f/" + size, content);
                assertThat(Arrays.equals(read(store, "f/" + size, 0, Integer.MAX_VALUE), content))
                        .isTrue();
                for (int i = 0; i < 5; i++) {
                    int from = random.nextInt(size);
                    int length = random.nextInt(Math.min(size - from, 50_000) + 1);
                    assertThat(read(store, "f/" + size, from, length))
                            .isEqualTo(Arrays.copyOfRange(content, from, from + length));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory", "bucket"})
    void aCallAfterTheCloseFailsAsStopped(String kind) {
        ObjectStore store = open(kind);
        store.close();

        assertThatThrownBy(() -> store.read("a", 0, 1)).isInstanceOf(StoppedException.class);
    }

    @Test
    void aRequestThatIsGivenUpWhileItConnectsLogsNoError() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                LogLines log = new LogLines("io.vertx.core.http.impl.HttpClientRequestImpl")) {
            Vertx own = Vertx.vertx();
            URI endpoint = URI.create("http://127.0.0.1:" + server.getLocalPort());
            try (ObjectStore store = new StoreAddress.InBucket(endpoint, "us-east-1", "bucket", "", () -> LOGIN)
                    .open(own, TIMEOUT_MS, dir)) {
                Thread.currentThread().interrupt();
                assertThatThrownBy(() -> store.read("a", 0, 1)).isInstanceOf(IOException.class);
                assertThat(Thread.interrupted()).isTrue();
                try (Socket abandoned = server.accept()) {
                    abandoned.getInputStream().readAllBytes();
                }
            } finally {
                own.close().await(); // its event loops have then logged everything
            }

            assertThat(log.messages()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory", "bucket"})
    void listsAndDeletesAndShowsNothingUnfinished(String kind) throws IOException {
        List<String> names = IntStream.range(0, Integer.getInteger("tailrace.s3.objects", 5))
                .mapToObj(i -> "n" + i)
                .toList();
        try (ObjectStore store = open(kind)) {
            assertThat(list(store, "")).isEmpty();
            for (String name : names) {
                write(store, "a/data/" + name, new byte[1]);
            }
            write(store, "b/points/p", new byte[1]);
            try (ObjectStore.Upload abandoned = store.create("a/data/half")) {
                abandoned.write(new byte[9], 9);
            }
            assertThat(list(store, "")).containsExactlyInAnyOrder("a", "b");
            assertThat(list(store, "a/data")).containsExactlyInAnyOrderElementsOf(names);
            store.delete("b/points/p");
            store.delete("b/points/p");
            assertThatThrownBy(() -> store.read("b/points/p", 0, 1)).isInstanceOf(NoSuchFileException.class);
        }
    }

    @Test
    void rejectsAnObjectThatWasChangedOrRenamed() throws IOException {
        try (ObjectStore store = new DirectoryStore(dir, TIMEOUT_MS)) {
            write(store, "one", new byte[40_000]);
            byte[] stored = Files.readAllBytes(dir.resolve("one"));
            Files.write(dir.resolve("other"), stored);
            assertThatThrownBy(() -> read(store, "other", 0, 1)).hasMessageContaining("damaged");
            Random random = new Random(2);
            for (int i = 0; i < 20; i++) {
                byte[] changed =
                        i % 2 == 0 ? stored.clone() : Arrays.copyOf(stored, 1 + random.nextInt(stored.length - 1));
                changed[random.nextInt(changed.length)] ^= 1;
                Files.write(dir.resolve("one"), changed);
                assertThatThrownBy(() -> read(store, "one", 0, 40_000)).hasMessageContaining("damaged");
            }
        }
    }

    @Test
    void retriesRequestsThatTheServerAsksToRepeat() throws IOException {
        SmallBucket bucket = new SmallBucket(vertx);
        try (ObjectStore store = open(bucket.endpoint, "bucket", TIMEOUT_MS)) {
            bucket.toFail.set(4);
            assertThatThrownBy(() -> write(store, "x", new byte[1])).hasMessageContaining("503 SlowDown");
            assertThat(bucket.puts).hasValue(4);
            bucket.toFail.set(1);
            write(store, "y", new byte[] {7});
            bucket.toFail.set(1);
            assertThat(read(store, "y", 0, 1)).containsExactly(7);
        }
    }

    @Test
    void repeatsAnUploadAfterAClosedConnectionOrTheServersTimeout() throws IOException {
        SmallBucket bucket = new SmallBucket(vertx);
        try (ObjectStore store = open(bucket.endpoint, "bucket", TIMEOUT_MS)) {
            bucket.toCut.set(1);
            bucket.toTimeOut.set(1);
            write(store, "x", new byte[] {7});
            assertThat(bucket.puts).hasValue(3);
            assertThat(read(store, "x", 0, 1)).containsExactly(7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory", "bucket"})
    void aFolderHasNoObjectsAfterTheirDeletion(String kind) throws IOException {
        try (ObjectStore store = open(kind)) {
            write(store, "a/data/x", new byte[1]);
            write(store, "ab/x", new byte[1]);
            assertThat(store.hasObjects("a")).isTrue();
            store.delete("a/data/x");
            assertThat(store.hasObjects("a")).isFalse();
            assertThat(store.hasObjects("never")).isFalse();
        }
    }

    @Test
    void aFolderWithOnlyDeleteMarkersHasNoObjects() throws Exception {
        try (Minio minio = Minio.start(dir.resolve("minio"))) {
            minio.createBucket("bucket");
            minio.enableVersions("bucket");
            S3Login login = new S3Login(Minio.ACCESS_KEY, Minio.SECRET_KEY, "");
            var address =
                    new StoreAddress.InBucket(URI.create(minio.endpoint()), "us-east-1", "bucket", "", () -> login);
            try (ObjectStore store = address.open(vertx, TIMEOUT_MS, dir)) {
                for (String name :
                        List.of("old/data/a", "old/points/b", "used/data/a", "used/data/b", "used/points/c")) {
                    write(store, name, new byte[1]);
                    if (!name.endsWith("c")) {
                        store.delete(name);
                    }
                }
                assertThat(store.hasObjects("old")).isFalse();
                assertThat(store.hasObjects("used")).isTrue();
            }
        }
    }

    @Test
    void repeatsAnUploadThatWasDamagedOnItsWay() throws IOException {
        SmallBucket bucket = new SmallBucket(vertx);
        try (ObjectStore store = open(bucket.endpoint, "bucket", TIMEOUT_MS)) {
            bucket.toDamage.set(1);
            write(store, "x", new byte[] {7});
            assertThat(bucket.puts).hasValue(2);
            assertThat(read(store, "x", 0, 1)).containsExactly(7);
        }
    }

    /** The response takes longer than the timeout, but no pause in it does. */
    @Test
    @Tag("cluster")
    void waitsForAResponseThatKeepsArriving() throws IOException {
        SmallBucket bucket = new SmallBucket(vertx);
        try (ObjectStore store = open(bucket.endpoint, "bucket", TIMEOUT_MS)) {
            write(store, "x", new byte[24]);
        }
        bucket.msPerByte = 100;
        try (ObjectStore store = open(bucket.endpoint, "bucket", 3_000)) {
            assertThat(read(store, "x", 0, 24)).hasSize(24);
        }
    }

    @Test
    void givesUpOnASilentServerAndLeavesNothingBehind() throws IOException {
        SmallBucket bucket = new SmallBucket(vertx);
        bucket.hangs = true;
        try (ObjectStore store = open(bucket.endpoint, "bucket", 100)) {
            assertThatThrownBy(() -> write(store, "x", new byte[1])).hasMessageContaining("100 ms");
            Eventually.await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> bucket.connections.get() == 0);
            assertThat(dir).isEmptyDirectory();
        }
    }

    @Test
    void doesNotTakeAMissingBucketForAMissingObject() {
        try (ObjectStore store = open(new SmallBucket(vertx).endpoint, "other", TIMEOUT_MS)) {
            assertThatThrownBy(() -> store.read("x", 0, 1))
                    .isNotInstanceOf(NoSuchFileException.class)
                    .hasMessageContaining("NoSuchBucket");
        }
    }

    /** The request and its signature are the example of a listing in S3's reference. */
    @Test
    void signsAsS3Does() {
        SdkHttpRequest request = SdkHttpRequest.builder()
                .method(SdkHttpMethod.GET)
                .uri(URI.create("https://examplebucket.s3.amazonaws.com/?prefix=J&max-keys=2"))
                .build();
        Clock clock = Clock.fixed(Instant.parse("2013-05-24T00:00:00Z"), ZoneOffset.UTC);
        S3Login example = new S3Login("EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "");
        assertThat(S3Store.sign(request, example, "us-east-1", clock)
                        .firstMatchingHeader("authorization")
                        .orElseThrow())
                .endsWith("Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
    }

    @Test
    void aRealServerAcceptsItsSignatures() throws Exception {
        try (Minio minio = Minio.start(dir.resolve("minio"))) {
            minio.createBucket("bucket");
            AtomicReference<S3Login> login = new AtomicReference<>(new S3Login(Minio.ACCESS_KEY, Minio.SECRET_KEY, ""));
            for (String prefix : List.of("", "für uns/a+b~c=d&e%20*/")) {
                var address = new StoreAddress.InBucket(
                        URI.create(minio.endpoint()), "us-east-1", "bucket", prefix, login::get);
                try (ObjectStore store = address.open(vertx, TIMEOUT_MS, dir)) {
                    write(store, "f/a b", new byte[] {1, 2, 3});
                    assertThat(minio.list("bucket")).hasSize(1);
                    assertThat(read(store, "f/a b", 1, 2)).containsExactly(2, 3);
                    assertThat(list(store, "")).containsExactly("f");
                    assertThat(list(store, "f")).containsExactly("a b");

                    S3Login right = login.getAndSet(new S3Login(Minio.ACCESS_KEY, "wrong", ""));
                    assertThatThrownBy(() -> store.delete("f/a b")).hasMessageContaining("SignatureDoesNotMatch");
                    login.set(right);
                    store.delete("f/a b");
                    assertThat(minio.list("bucket")).isEmpty();
                }
            }
        }
    }

    @Test
    void readsTheDefaultProfileOfACredentialsFile() throws IOException {
        Path file = Files.writeString(
                dir.resolve("credentials"),
                "[default]\r\naws_access_key_id = a\r\naws_secret_access_key=b=\r\naws_session_token = c\r\n[other]\r\naws_access_key_id = x\r\n");
        assertThat(S3Login.fromFile(file, "backup.s3.")).isEqualTo(new S3Login("a", "b=", "c"));
        assertThatThrownBy(() -> S3Login.fromEnvironment(Map.of(), "remote.storage.s3."))
                .hasMessageContaining("no credentials for the bucket: set remote.storage.s3.access.key.id")
                .hasMessageNotContaining("backup");
    }
}
