// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A MinIO server as a process on a loopback port. Its requests are signed here and not by the product, so that a test
 * sees the bucket independently of the code under test.
 */
public final class Minio implements AutoCloseable {

    public static final String ACCESS_KEY = "tailrace-test";
    public static final String SECRET_KEY = "tailrace-test-secret";

    private static final Pattern LISTED = Pattern.compile("<Key>(.*?)</Key>.*?<Size>(\\d+)</Size>");
    private static final String SIGNED_HEADERS = "host;x-amz-content-sha256;x-amz-date";
    private static final String UNSIGNED = "UNSIGNED-PAYLOAD";

    private final Path program;
    private final Path directory;
    private final String address = "127.0.0.1:" + FreePorts.one();
    private @Nullable Process process;

    private Minio(Path program, Path directory) {
        this.program = program;
        this.directory = directory;
    }

    /**
     * Starts a server that keeps its data and its log in the directory, and waits for it. Skips the test if {@code minio}
     * is not on the PATH; {@code tests/support/find-minio} installs it.
     */
    public static Minio start(Path directory) throws IOException {
        Optional<Path> program = Stream.of(
                        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(folder -> Path.of(folder, "minio"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(program.isPresent(), "minio is not installed: PATH=$PATH:$(tests/support/find-minio)");
        Minio minio = new Minio(program.orElseThrow(), Files.createDirectories(directory));
        minio.startAgain();
        return minio;
    }

    public String endpoint() {
        return "http://" + address;
    }

    /** Returns a node's settings for this server. The prefix is {@code remote.storage} or {@code backup}. */
    public Map<String, String> settings(String prefix, String bucket) {
        return Map.of(
                prefix + ".to",
                "s3://" + bucket,
                prefix + ".s3.endpoint",
                endpoint(),
                prefix + ".s3.access.key.id",
                ACCESS_KEY,
                prefix + ".s3.secret.access.key",
                SECRET_KEY);
    }

    /** Starts the stopped server with the same port and data, and waits for it. */
    public void startAgain() throws IOException {
        assertThat(process).as("the running server").isNull();
        Path log = directory.resolve("minio.log");
        Process started = Command.of(
                        program.toString(),
                        "server",
                        "--quiet",
                        "--address=" + address,
                        "--certs-dir=" + directory.resolve("certs"),
                        directory.resolve("data").toString())
                .env("MINIO_ROOT_USER", ACCESS_KEY)
                .env("MINIO_ROOT_PASSWORD", SECRET_KEY)
                .env("MINIO_UPDATE", "off")
                .env("MINIO_CALLHOME_ENABLE", "off")
                .env("MINIO_BROWSER", "off")
                .env("MINIO_SCANNER_SPEED", "slowest")
                // Without this, MinIO reserves buffers for a production load.
                .env("MINIO_CI_CD", "on")
                .startAppending(log);
        process = started;
        try {
            Eventually.eventually(() -> assertThat(!started.isAlive()
                            || send("GET", "/", "", new byte[0]).statusCode() == 200)
                    .isTrue());
            assertThat(started.isAlive()).as(Files.readString(log)).isTrue();
        } catch (RuntimeException | AssertionError e) {
            stop();
            throw e;
        }
    }

    /** Kills the server, so that connections are refused. */
    public void stop() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }

    /** Suspends the server, so that requests hang. */
    public void pause() throws IOException, InterruptedException {
        signal("STOP");
    }

    public void resume() throws IOException, InterruptedException {
        signal("CONT");
    }

    private void signal(String name) throws IOException, InterruptedException {
        if (process == null) {
            throw new IllegalStateException("the server is stopped");
        }
        Command.of("sh", "-c", "kill -" + name + " " + process.pid()).run().assertSuccess();
    }

    public void createBucket(String bucket) throws IOException, InterruptedException {
        body(send("PUT", "/" + bucket, "", new byte[0]));
    }

    /** Makes a bucket keep old versions, so that a deletion only adds a marker. */
    public void enableVersions(String bucket) throws IOException, InterruptedException {
        String setting = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
        body(send("PUT", "/" + bucket, "versioning=", setting.getBytes(UTF_8)));
    }

    /** Returns the size of each object in the bucket, by key. */
    public SortedMap<String, Long> list(String bucket) throws IOException, InterruptedException {
        SortedMap<String, Long> sizes = new TreeMap<>();
        String page;
        do {
            String query = "encoding-type=url&list-type=2"
                    + (sizes.isEmpty() ? "" : "&start-after=" + encode(sizes.lastKey()));
            page = new String(body(send("GET", "/" + bucket, query, new byte[0])), UTF_8);
            for (Matcher object = LISTED.matcher(page); object.find(); ) {
                sizes.put(URLDecoder.decode(object.group(1), UTF_8), Long.parseLong(object.group(2)));
            }
        } while (page.contains("<IsTruncated>true"));
        return sizes;
    }

    public byte[] get(String bucket, String key) throws IOException, InterruptedException {
        return body(send("GET", path(bucket, key), "", new byte[0]));
    }

    public void put(String bucket, String key, byte[] content) throws IOException, InterruptedException {
        body(send("PUT", path(bucket, key), "", content));
    }

    public void delete(String bucket, String key) throws IOException, InterruptedException {
        body(send("DELETE", path(bucket, key), "", new byte[0]));
    }

    @Override
    public void close() {
        stop();
    }

    private static String path(String bucket, String key) {
        return "/" + bucket + "/" + encode(key).replace("%2F", "/");
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    private static byte[] body(HttpResponse<byte[]> response) throws IOException {
        if (response.statusCode() >= 300) {
            throw new IOException(response + ": " + new String(response.body(), UTF_8));
        }
        return response.body();
    }

    /** Sends a request with AWS Signature Version 4. The parameters of the query must be sorted. */
    private HttpResponse<byte[]> send(String method, String path, String query, byte[] content)
            throws IOException, InterruptedException {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").format(ZonedDateTime.now(ZoneOffset.UTC));
        String scope = time.substring(0, 8) + "/us-east-1/s3/aws4_request";
        String headers = "host:" + address + "\nx-amz-content-sha256:" + UNSIGNED + "\nx-amz-date:" + time + "\n";
        String signature = sign(time, scope, String.join("\n", method, path, query, headers, SIGNED_HEADERS, UNSIGNED));
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(endpoint() + path + (query.isEmpty() ? "" : "?" + query)))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Eventually.TIMEOUT)
                .header("x-amz-content-sha256", UNSIGNED)
                .header("x-amz-date", time)
                .header(
                        "authorization",
                        "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s"
                                .formatted(ACCESS_KEY, scope, SIGNED_HEADERS, signature))
                .method(method, BodyPublishers.ofByteArray(content))
                .build();
        return Http.CLIENT.send(request, BodyHandlers.ofByteArray());
    }

    private static String sign(String time, String scope, String request) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(request.getBytes(UTF_8));
            byte[] key = ("AWS4" + SECRET_KEY).getBytes(UTF_8);
            for (String part : scope.split("/")) {
                key = hmac(key, part);
            }
            HexFormat hex = HexFormat.of();
            return hex.formatHex(hmac(key, String.join("\n", "AWS4-HMAC-SHA256", time, scope, hex.formatHex(digest))));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(text.getBytes(UTF_8));
    }
}
