// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.thirdparty.jackson.core.JsonProcessingException;

/**
 * Gets temporary credentials for a role: by a web identity, from a container's agent, or from an EC2 instance. Reads AWS's own variables.
 * The SDK is given every address and an explicit profile, so that it neither searches its default chain nor reads {@code ~/.aws}.
 */
public final class AwsRole {

    /** One request, with a deadline. Blocks. */
    interface Http {
        S3Response send(HttpMethod method, URI uri, Map<String, String> headers, String body) throws IOException;
    }

    record Lease(S3Login login, Instant end) {}

    private enum Kind {
        WEB_IDENTITY,
        CONTAINER,
        INSTANCE
    }

    private static final String TOKEN_FILE = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private static final String RELATIVE_URI = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    private static final String FULL_URI = "AWS_CONTAINER_CREDENTIALS_FULL_URI";

    /**
     * Matches the hosts that may get the container's token without TLS: loopback, and the credential agents of ECS and
     * EKS.
     */
    private static final Pattern LOCAL_HOST =
            Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]|169\\.254\\.170\\.23?|\\[fd00:ec2::23]");

    private final Kind kind;
    private final Map<String, String> variables;
    private final String region;

    private AwsRole(Kind kind, Map<String, String> variables, String region) {
        this.kind = kind;
        this.variables = variables;
        this.region = region;
    }

    /**
     * Returns the role that the environment variables name. Returns empty if they have an access key, which takes
     * precedence. Sends no request.
     *
     * @param mayAskInstance whether to fall back to the role of the EC2 instance
     */
    public static Optional<AwsRole> find(Map<String, String> variables, String region, boolean mayAskInstance) {
        Kind kind;
        if (variable(variables, "AWS_ACCESS_KEY_ID").isPresent()) {
            return Optional.empty();
        } else if (variable(variables, TOKEN_FILE).isPresent()) {
            kind = Kind.WEB_IDENTITY;
        } else if (variable(variables, RELATIVE_URI).isPresent()
                || variable(variables, FULL_URI).isPresent()) {
            kind = Kind.CONTAINER;
        } else if (mayAskInstance && !Boolean.parseBoolean(variables.get("AWS_EC2_METADATA_DISABLED"))) {
            kind = Kind.INSTANCE;
        } else {
            return Optional.empty();
        }
        return Optional.of(new AwsRole(kind, variables, region));
    }

    /** Fetches temporary credentials. Token files are read on each call, because the platform rotates them. */
    Lease lease(Http http, Deadlines deadlines, long timeoutMs) throws IOException {
        try {
            return switch (kind) {
                case WEB_IDENTITY -> ofWebIdentity(http);
                case CONTAINER -> ofContainer(http);
                case INSTANCE -> ofInstance(deadlines, timeoutMs);
            };
        } catch (IOException | RuntimeException failed) {
            throw new IOException("no credentials for " + this + ": " + reason(failed), failed);
        }
    }

    /** Finds the cause in the SDK's general messages. Those of parsers are left out, because they may quote secrets. */
    private static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        return switch (failure) {
            case SdkServiceException it -> "the service returned " + it.statusCode() + " " + it.getMessage();
            case XMLStreamException it -> "the response is not XML";
            case JsonProcessingException it -> "the response is not JSON";
            case RuntimeException it when cause != null -> reason(cause);
            default -> Deadlines.reason(failure);
        };
    }

    private Lease ofWebIdentity(Http http) throws IOException {
        String where = variable("AWS_REGION").orElse(region);
        String server = variable("AWS_ENDPOINT_URL_STS")
                .or(() -> variable("AWS_ENDPOINT_URL"))
                .orElse("https://sts." + where + ".amazonaws.com" + (where.startsWith("cn-") ? ".cn" : ""));
        String role = variable("AWS_ROLE_ARN").orElseThrow(() -> new IOException("AWS_ROLE_ARN is not set"));
        String session = variable("AWS_ROLE_SESSION_NAME").orElse("tailrace");
        String token = read(variable(TOKEN_FILE).orElseThrow());
        try (StsClient sts = StsClient.builder()
                .httpClient(new StsTransport(http))
                .endpointOverride(httpAddress(server))
                .region(Region.of(where))
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .defaultsMode(DefaultsMode.STANDARD)
                .fipsEnabled(false)
                .dualstackEnabled(false)
                .overrideConfiguration(
                        it -> it.defaultProfileFile(profile("")).retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build()) {
            Credentials issued = sts.assumeRoleWithWebIdentity(
                            it -> it.roleArn(role).roleSessionName(session).webIdentityToken(token))
                    .credentials();
            if (issued == null) {
                throw new IOException("the response has no key");
            }
            return lease(issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken(), issued.expiration());
        }
    }

    /** Sends the SDK's requests with the store's client, which has the JVM's proxy, the timeout and a bound on responses. */
    private record StsTransport(Http http) implements SdkHttpClient {

        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return new ExecutableHttpRequest() {
                @Override
                public HttpExecuteResponse call() throws IOException {
                    byte[] form = request.contentStreamProvider()
                            .orElseThrow()
                            .newStream()
                            .readAllBytes();
                    Map<String, String> headers = Map.of("content-type", "application/x-www-form-urlencoded");
                    S3Response response = ask(
                            http, HttpMethod.POST, request.httpRequest().getUri(), headers, new String(form, UTF_8));
                    return HttpExecuteResponse.builder()
                            .response(SdkHttpResponse.builder()
                                    .statusCode(response.status())
                                    .build())
                            .responseBody(AbortableInputStream.create(
                                    new ByteArrayInputStream(response.body().getBytes())))
                            .build();
                }

                @Override
                public void abort() {}
            };
        }

        @Override
        public void close() {}
    }

    /** The SDK's provider is not used: it rejects a token file that ends with a line break, and prefers the variable to the file. */
    private Lease ofContainer(Http http) throws IOException {
        URI uri = httpAddress(variable(RELATIVE_URI)
                .map(path -> "http://169.254.170.2" + path)
                .or(() -> variable(FULL_URI))
                .orElseThrow());
        if (!mayGetToken(uri)) {
            throw new IOException(FULL_URI + " must begin with https, or name loopback or the agent of ECS or EKS");
        }
        Optional<String> file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        String token = file.isPresent()
                ? read(file.get())
                : variable("AWS_CONTAINER_AUTHORIZATION_TOKEN").orElse("");
        return ofJson(ask(http, HttpMethod.GET, uri, token.isEmpty() ? Map.of() : Map.of("authorization", token), ""));
    }

    /** Returns true if the container's token may be sent to this URI. It must not cross a network in clear text. */
    static boolean mayGetToken(URI uri) {
        return "https".equals(uri.getScheme())
                || LOCAL_HOST.matcher(String.valueOf(uri.getHost())).matches();
    }

    /** Fetches the credentials of the EC2 instance's role, with version 2 of the metadata service. */
    @SuppressWarnings("UnusedException") // the cause is dropped, because its message may quote the secrets
    private Lease ofInstance(Deadlines deadlines, long timeoutMs) throws IOException {
        URI server = httpAddress(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT")
                .orElse("http://169.254.169.254")
                .replaceFirst("/$", ""));
        ProfileFile profile =
                profile("ec2_metadata_v1_disabled = true\nmetadata_service_timeout = " + (timeoutMs / 1_000 + 10));
        Supplier<AwsCredentials> fetch = () -> {
            try (var provider = InstanceProfileCredentialsProvider.builder()
                    .endpoint(server.toString())
                    .profileFile(profile)
                    .profileName("default")
                    .build()) {
                return provider.resolveCredentials();
            } catch (SdkException failed) {
                throw new CompletionException(new IOException(server.getHost() + ": " + reason(failed)));
            }
        };
        // The provider blocks in a socket of its own, which closing the store cannot end. Its timeout only ends an
        // abandoned thread.
        AwsCredentials issued = deadlines.await(
                CompletableFuture.supplyAsync(fetch, Thread::startVirtualThread), timeoutMs, server.getHost());
        String token = issued instanceof AwsSessionCredentials it ? it.sessionToken() : "";
        return lease(
                issued.accessKeyId(),
                issued.secretAccessKey(),
                token,
                issued.expirationTime().orElse(null));
    }

    private static ProfileFile profile(String settings) {
        return ProfileFile.builder()
                .type(ProfileFile.Type.CONFIGURATION)
                .content("[default]\n" + settings)
                .build();
    }

    private static URI httpAddress(String text) throws IOException {
        URI uri = URI.create(text);
        if (uri.getHost() == null || !List.of("http", "https").contains(String.valueOf(uri.getScheme()))) {
            throw new IOException(uri + " is not an HTTP address");
        }
        return uri;
    }

    private static S3Response ask(Http http, HttpMethod method, URI uri, Map<String, String> headers, String body)
            throws IOException {
        S3Response response = http.send(method, uri, headers, body);
        if (!response.isOk()) {
            throw new IOException(uri.getHost() + " returned " + response.error());
        }
        return response;
    }

    @SuppressWarnings("UnusedException") // the cause is dropped, because its message may quote the secrets
    private static Lease ofJson(S3Response response) throws IOException {
        try {
            JsonObject json = new JsonObject(response.body());
            UnaryOperator<String> field = name -> json.getValue(name) instanceof String it ? it : "";
            String end = field.apply("Expiration");
            return lease(
                    field.apply("AccessKeyId"),
                    field.apply("SecretAccessKey"),
                    field.apply("Token"),
                    end.isEmpty() ? null : OffsetDateTime.parse(end).toInstant());
        } catch (DecodeException malformed) {
            throw new IOException("the response is not JSON");
        } catch (DateTimeParseException malformed) {
            throw new IOException("the response has no valid Expiration", malformed);
        }
    }

    private static Lease lease(
            @Nullable String keyId, @Nullable String secretKey, @Nullable String token, @Nullable Instant end)
            throws IOException {
        if (keyId == null || keyId.isEmpty() || secretKey == null || secretKey.isEmpty()) {
            throw new IOException("the response has no key");
        }
        if (end == null) {
            throw new IOException("the response has no valid Expiration");
        }
        return new Lease(new S3Login(keyId, secretKey, token == null ? "" : token), end);
    }

    private static String read(String file) throws IOException {
        return Files.readString(Path.of(file)).strip();
    }

    private Optional<String> variable(String name) {
        return variable(variables, name);
    }

    private static Optional<String> variable(Map<String, String> variables, String name) {
        return Optional.ofNullable(variables.get(name)).map(String::strip).filter(it -> !it.isEmpty());
    }

    @Override
    public String toString() {
        return switch (kind) {
            case WEB_IDENTITY -> "the web identity";
            case CONTAINER -> "the container's role";
            case INSTANCE -> "the instance's role";
        };
    }
}
