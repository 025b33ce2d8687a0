// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The credentials of roles, from a server on loopback. Each role here names that server, so no request goes to a default address. */
@Tag("slow")
final class RoleLoginTest {

    private static final long TIMEOUT_MS = 60_000;
    private static final String ROLES = "/latest/meta-data/iam/security-credentials/";

    private final Vertx vertx = Vertx.vertx();
    private final SmallBucket bucket = new SmallBucket(vertx);
    private final AtomicInteger leases = new AtomicInteger();

    @TempDir
    private Path dir;

    private String server;
    private volatile Instant now = Instant.now();
    private volatile String token;
    private volatile String fault = "";

    @BeforeEach
    void start() throws IOException {
        server = "http://127.0.0.1:"
                + vertx.createHttpServer()
                        .requestHandler(request -> request.body().onSuccess(body -> answer(request, body.toString())))
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        replaceToken("first");
    }

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    private void replaceToken(String next) throws IOException {
        token = next;
        Files.writeString(dir.resolve("token"), next + "\n");
    }

    private void answer(HttpServerRequest request, String body) {
        if (fault.equals("silent")) {
            return;
        }
        boolean hasSession = token.equals(request.getHeader("x-aws-ec2-metadata-token"));
        String form =
                "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Arole%2Fb&RoleSessionName=tailrace&WebIdentityToken=";
        String response = !fault.isEmpty() && !fault.equals("malformed")
                ? fault
                : switch (request.method() + " " + request.path()) {
                    case "POST /" -> body.equals(form + token) ? xml() : "deny";
                    case "GET /container" -> token.equals(request.getHeader("authorization")) ? json() : "deny";
                    case "PUT /latest/api/token" ->
                        request.headers().contains("x-aws-ec2-metadata-token-ttl-seconds") ? token : "deny";
                    case "GET " + ROLES -> hasSession ? "backup" : "deny";
                    case "GET " + ROLES + "backup" -> hasSession ? json() : "deny";
                    default -> "deny";
                };
        boolean denies = response.equals("deny");
        request.response()
                .setStatusCode(denies ? 403 : 200)
                .end(denies ? "<Error><Code>AccessDenied</Code></Error>" : response);
    }

    private String json() {
        if (fault.equals("malformed")) {
            return "{\"SecretAccessKey\": hidden}";
        }
        int number = leases.incrementAndGet();
        return JsonObject.of(
                        "AccessKeyId",
                        "key" + number,
                        "SecretAccessKey",
                        "hidden",
                        "Token",
                        "session" + number,
                        "Expiration",
                        now.plusSeconds(3_600).toString())
                .encode();
    }

    private String xml() {
        return """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                  <AccessKeyId>key%1$d</AccessKeyId><SecretAccessKey>hidden</SecretAccessKey>
                  <SessionToken>session%1$d</SessionToken><Expiration>%2$s</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"""
                .formatted(leases.incrementAndGet(), now.plusSeconds(3_600));
    }

    private Map<String, String> variables(String kind) {
        String file = dir.resolve("token").toString();
        Map<String, String> all = new HashMap<>(
                Map.of("AWS_ENDPOINT_URL_STS", server, "AWS_EC2_METADATA_SERVICE_ENDPOINT", server + "/"));
        if (kind.equals("web")) {
            all.putAll(Map.of("AWS_WEB_IDENTITY_TOKEN_FILE", file, "AWS_ROLE_ARN", "arn:role/b"));
        } else if (kind.equals("container")) {
            all.putAll(Map.of(
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                    server + "/container",
                    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
                    file));
        }
        return all;
    }

    private S3Store open(String kind, long timeoutMs) {
        Optional<AwsRole> role = AwsRole.find(variables(kind), "us-east-1", true);
        S3Login.Source none = () -> S3Login.fromEnvironment(Map.of(), "backup.s3.");
        var address = new StoreAddress.InBucket(bucket.endpoint, "us-east-1", "bucket", "", none, role);
        return new S3Store(vertx, address, timeoutMs, dir, () -> now);
    }

    /** Returns the key and the token that the bucket has seen. */
    private String write(ObjectStore store) throws IOException {
        try (ObjectStore.Upload upload = store.create("name")) {
            upload.finish();
        }
        return bucket.login;
    }

    @ParameterizedTest
    @ValueSource(strings = {"web", "container", "instance"})
    void renewsCredentialsBeforeTheyExpire(String kind) throws IOException {
        try (ObjectStore store = open(kind, TIMEOUT_MS)) {
            assertThat(write(store)).contains("=key1/", "session1");
            now = now.plusSeconds(3_000);
            assertThat(write(store)).contains("=key1/");

            replaceToken("second");
            now = now.plusSeconds(400);
            assertThat(write(store)).contains("=key2/", "session2");
        }
    }

    @Test
    void usesOldCredentialsUntilTheyExpire() throws IOException {
        try (ObjectStore store = open("web", TIMEOUT_MS)) {
            write(store);
            fault = "deny";
            now = now.plusSeconds(3_400);
            assertThat(write(store)).contains("=key1/");
            now = now.plusSeconds(200);
            assertThatThrownBy(() -> write(store)).hasMessageContainingAll("the web identity", "403 AccessDenied");
            fault = "";
            assertThat(write(store)).contains("=key2/");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            silent                                          | within 100 ms
            {"SecretAccessKey": hidden}                     | not JSON
            {"AccessKeyId": 7}                              | no key
            {"AccessKeyId":"a","SecretAccessKey":"hidden"}  | Expiration
            """)
    @Tag("cluster")
    void explainsABadResponseWithoutRevealingSecrets(String response, String reason) {
        fault = response;
        try (ObjectStore store = open("container", response.equals("silent") ? 100 : TIMEOUT_MS)) {
            assertThatThrownBy(() -> write(store))
                    .hasMessageContainingAll("the container's role", reason)
                    .hasMessageNotContaining("hidden");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            web       | deny         | 403 AccessDenied
            web       | silent       | within 100 ms
            web       | <a></a>      | no key
            web       | hidden       | XML
            container | deny         | 403 AccessDenied
            instance  | deny         | 403
            instance  | malformed    | not JSON
            instance  | silent       | within 100 ms
            """)
    @Tag("cluster")
    void namesWhyAServiceGaveNoCredentials(String kind, String response, String reason) {
        fault = response;
        try (ObjectStore store = open(kind, response.equals("silent") ? 100 : TIMEOUT_MS)) {
            assertThatThrownBy(() -> write(store))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("no credentials for", reason)
                    .hasMessageNotContaining("hidden");
        }
    }

    @Test
    void choosesTheInstanceOnlyIfAllowedAndKeysFirst() {
        Map<String, String> variables = variables("instance");
        assertThat(AwsRole.find(variables, "", false)).isEmpty();
        variables.put("AWS_EC2_METADATA_DISABLED", "true");
        assertThat(AwsRole.find(variables, "", true)).isEmpty();
        variables.putAll(variables("web"));
        variables.put("AWS_ACCESS_KEY_ID", "key");
        assertThat(AwsRole.find(variables, "", true)).isEmpty();
    }

    @Test
    void allowsClearTextOnlyForLocalAgents() {
        assertThat(AwsRole.mayGetToken(URI.create(server))).isTrue();
        assertThat(AwsRole.mayGetToken(URI.create("https://agent.invalid"))).isTrue();
        assertThat(AwsRole.mayGetToken(URI.create("http://127.0.0.1.invalid"))).isFalse();
    }
}
