// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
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
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Gets temporary credentials for a role: by a web identity, from a container's agent, or from an EC2 instance. Reads AWS's own variables. */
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
    Lease lease(Http http) throws IOException {
        try {
            return switch (kind) {
                case WEB_IDENTITY -> ofWebIdentity(http);
                case CONTAINER -> ofContainer(http);
                case INSTANCE -> ofInstance(http);
            };
        } catch (IOException | IllegalArgumentException failed) {
            throw new IOException("no credentials for " + this + ": " + Deadlines.reason(failed), failed);
        }
    }

    private Lease ofWebIdentity(Http http) throws IOException {
        String where = variable("AWS_REGION").orElse(region);
        String server = variable("AWS_ENDPOINT_URL_STS")
                .or(() -> variable("AWS_ENDPOINT_URL"))
                .orElse("https://sts." + where + ".amazonaws.com" + (where.startsWith("cn-") ? ".cn" : ""));
        String role = variable("AWS_ROLE_ARN").orElseThrow(() -> new IOException("AWS_ROLE_ARN is not set"));
        String form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" + S3Signature.encode(role)
                + "&RoleSessionName="
                + S3Signature.encode(variable("AWS_ROLE_SESSION_NAME").orElse("tailrace"))
                + "&WebIdentityToken="
                + S3Signature.encode(read(variable(TOKEN_FILE).orElseThrow()));
        Map<String, String> headers = Map.of("content-type", "application/x-www-form-urlencoded");
        Map<String, List<String>> xml =
                ask(http, HttpMethod.POST, at(server, "/"), headers, form).elements();
        return lease(name -> String.join("", xml.getOrDefault(name, List.of())).strip(), "SessionToken");
    }

    private Lease ofContainer(Http http) throws IOException {
        URI uri = URI.create(variable(RELATIVE_URI)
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
    private Lease ofInstance(Http http) throws IOException {
        String server = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT").orElse("http://169.254.169.254");
        Map<String, String> lifetime = Map.of("x-aws-ec2-metadata-token-ttl-seconds", "300");
        String token = text(ask(http, HttpMethod.PUT, at(server, "/latest/api/token"), lifetime, ""));
        Map<String, String> session = Map.of("x-aws-ec2-metadata-token", token);
        String roles = "/latest/meta-data/iam/security-credentials/";
        String role = text(ask(http, HttpMethod.GET, at(server, roles), session, ""));
        return ofJson(ask(http, HttpMethod.GET, at(server, roles + role), session, ""));
    }

    private static URI at(String server, String path) {
        return URI.create(server.replaceFirst("/$", "") + path);
    }

    private static S3Response ask(Http http, HttpMethod method, URI uri, Map<String, String> headers, String body)
            throws IOException {
        if (uri.getHost() == null || !List.of("http", "https").contains(String.valueOf(uri.getScheme()))) {
            throw new IOException(uri + " is not an HTTP address");
        }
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
            return lease(name -> json.getValue(name) instanceof String it ? it : "", "Token");
        } catch (DecodeException malformed) {
            throw new IOException("the response is not JSON");
        }
    }

    private static Lease lease(UnaryOperator<String> fields, String tokenField) throws IOException {
        S3Login login =
                new S3Login(fields.apply("AccessKeyId"), fields.apply("SecretAccessKey"), fields.apply(tokenField));
        if (login.keyId().isEmpty() || login.secretKey().isEmpty()) {
            throw new IOException("the response has no key");
        }
        try {
            return new Lease(
                    login, OffsetDateTime.parse(fields.apply("Expiration")).toInstant());
        } catch (DateTimeParseException malformed) {
            throw new IOException("the response has no valid Expiration", malformed);
        }
    }

    private static String text(S3Response response) {
        return response.body().toString(UTF_8).strip();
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
