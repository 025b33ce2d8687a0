// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.cli.wire.Address;
import io.tailrace.client.cli.wire.Cluster;
import io.tailrace.client.cli.wire.CommandException;
import io.tailrace.client.cli.wire.Security;
import io.tailrace.client.cli.words.MisuseException;
import io.tailrace.schemas.InvalidSchemaException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaParser;
import io.tailrace.schemas.SchemaType;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.pointer.JsonPointer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.jspecify.annotations.Nullable;

/** A blocking client of a schema registry. Every failure is a {@link CommandException}. */
final class Registry {

    static final String URL = "schema.registry.url";

    private static final String USER_INFO = "basic.auth.user.info";
    private static final String BEARER_TOKEN = "bearer.auth.token";
    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final String REGISTRY_HINT = "; name the registry with --registry URL";
    private static final byte BROKER_RESOURCE = 4;
    private static final int CONNECT_TIMEOUT_MS = 5_000;
    private static final int READ_TIMEOUT_MS = 30_000;
    private static final int MAX_RESPONSE_BYTES = 32 << 20;
    private static final int MAX_REFERENCES = 1_000;

    /** @param body the parsed JSON, or null if the body is not JSON */
    private record Response(String url, int status, @Nullable Object body) {}

    private final List<String> urls;
    private final Map<String, String> properties;
    private final Security security;
    private @Nullable String authorization;
    private @Nullable SSLSocketFactory sockets;

    private Registry(List<String> urls, Server server) {
        this.urls = urls;
        this.properties = server.properties();
        this.security = new Security(properties);
    }

    /** Returns the registry that the options or the profile name, or else the one on the HTTP port of a broker. */
    static Registry of(Server server) {
        String named = server.properties().get(URL);
        if (named != null) {
            return new Registry(
                    Arrays.stream(named.split(",")).map(Registry::checked).toList(), server);
        }
        try (Cluster cluster = server.cluster()) {
            MetadataResponseData metadata = cluster.topics(List.of());
            CommandException failure = new CommandException("the cluster has no broker");
            for (MetadataResponseBroker broker : metadata.brokers()) {
                try {
                    Registry registry = new Registry(List.of(httpUrl(cluster, broker)), server);
                    registry.checkCluster(metadata.clusterId());
                    return registry;
                } catch (CommandException unusable) {
                    failure = unusable;
                }
            }
            throw new CommandException(failure.getMessage() + REGISTRY_HINT, failure);
        }
    }

    private static String checked(String written) {
        String url =
                (written.contains("://") ? "" : "http://") + written.strip().replaceFirst("/+$", "");
        if (!url.matches("https?://[^/?#@\\s]+(/[^?#\\s]*)?")) {
            throw new MisuseException("--registry needs a URL such as http://localhost:8080, without a login (-X "
                    + USER_INFO + "=NAME:PASSWORD sets one)");
        }
        return url;
    }

    private static String httpUrl(Cluster cluster, MetadataResponseBroker broker) {
        DescribeConfigsResource resource = new DescribeConfigsResource()
                .setResourceType(BROKER_RESOURCE)
                .setResourceName(Integer.toString(broker.nodeId()))
                .setConfigurationKeys(null);
        Map<String, String> settings = new HashMap<>();
        cluster.node(
                        broker.nodeId(),
                        new DescribeConfigsRequestData().setResources(List.of(resource)),
                        new DescribeConfigsResponseData())
                .results()
                .forEach(result -> result.configs()
                        .forEach(
                                config -> settings.put(config.name(), Objects.requireNonNullElse(config.value(), ""))));
        String port = settings.getOrDefault("http.port", "").strip();
        if (!port.matches("[1-9][0-9]{0,4}")) {
            throw new CommandException("node " + broker.nodeId() + " does not report its HTTP port");
        }
        String protocol = settings.getOrDefault("http.security.protocol", "auto");
        boolean hasKey = settings.keySet().stream().anyMatch(key -> key.startsWith("listener.name.http.ssl.keystore."));
        boolean isEncrypted = protocol.equalsIgnoreCase("ssl") || protocol.equalsIgnoreCase("auto") && hasKey;
        return (isEncrypted ? "https://" : "http://") + new Address(broker.host(), Integer.parseInt(port));
    }

    /**
     * Checks that the registry belongs to this cluster. With mapped ports or several local clusters, the port may lead
     * to another one.
     */
    private void checkCluster(@Nullable String clusterId) {
        Object served =
                JsonPointer.from("/scope/clusters/kafka-cluster").queryJson(object("GET", "/v1/metadata/id", null));
        if (!Objects.equals(served, clusterId)) {
            throw new CommandException(urls.getFirst() + " is the registry of another cluster");
        }
    }

    /** Returns the path segment for a subject. */
    static String segment(String subject) {
        return "/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20");
    }

    static String versions(String subject) {
        return "/subjects" + segment(subject) + "/versions";
    }

    JsonObject object(String method, String path, @Nullable JsonObject body) {
        return body(send(method, path, body), JsonObject.class);
    }

    JsonArray array(String path) {
        return body(send("GET", path, null), JsonArray.class);
    }

    void delete(String path) {
        body(send("DELETE", path, null), Object.class);
    }

    /** Returns empty if the registry has no such subject, version or schema. */
    Optional<JsonObject> find(String path) {
        Response response = send("GET", path, null);
        boolean isMissing = response.status() == 404 && response.body() instanceof JsonObject;
        return isMissing ? Optional.empty() : Optional.of(body(response, JsonObject.class));
    }

    /** Parses a schema that the registry returned, with its references. */
    ParsedSchema parse(JsonObject description) {
        Map<String, String> texts = new LinkedHashMap<>();
        addReferences(description, new HashSet<>(), texts);
        try {
            return SchemaParser.parse(
                    SchemaType.valueOf(format(description)), description.getString("schema"), texts, false);
        } catch (InvalidSchemaException invalid) {
            throw new CommandException(
                    "the registry has a schema that cannot be parsed: " + invalid.getMessage(), invalid);
        }
    }

    static String format(JsonObject description) {
        return description.getString("schemaType", "AVRO");
    }

    /** Adds direct and indirect references, dependencies first. */
    private void addReferences(JsonObject description, Set<String> seen, Map<String, String> texts) {
        JsonArray references = description.getJsonArray("references", new JsonArray());
        for (int i = 0; i < references.size(); i++) {
            JsonObject reference = references.getJsonObject(i);
            if (!seen.add(reference.getString("name"))) {
                continue;
            }
            if (seen.size() > MAX_REFERENCES) {
                throw new CommandException("a schema has more than " + MAX_REFERENCES + " references");
            }
            String path = versions(reference.getString("subject")) + "/" + reference.getInteger("version");
            JsonObject referenced = object("GET", path + "?deleted=true", null);
            addReferences(referenced, seen, texts);
            texts.put(reference.getString("name"), referenced.getString("schema"));
        }
    }

    private static <T> T body(Response response, Class<T> type) {
        if (response.status() == 200 && type.isInstance(response.body())) {
            return type.cast(Objects.requireNonNull(response.body()));
        }
        if (response.status() == 401) {
            throw new CommandException("the registry at " + response.url()
                    + " requires a valid login: --login NAME, or -X " + USER_INFO + "=NAME:PASSWORD");
        }
        if (response.body() instanceof JsonObject error && error.getValue("message") instanceof String message) {
            throw new CommandException(message + " (error " + error.getValue("error_code", response.status()) + ")");
        }
        throw new CommandException(
                response.url() + " does not answer like a schema registry (status " + response.status() + ")");
    }

    private Response send(String method, String path, @Nullable JsonObject body) {
        CommandException failure = null;
        for (String url : urls) {
            try {
                Response response = send(url, method, path, body);
                if (response.status() == 401 && authorization == null) {
                    authorization = authorization(url);
                    return authorization == null ? response : send(url, method, path, body);
                }
                return response;
            } catch (IOException unreachable) {
                failure = new CommandException(
                        "no response from the registry at " + url + ": " + unreachable, unreachable);
            }
        }
        throw Objects.requireNonNull(failure);
    }

    /**
     * Returns the Authorization header, or null. It defaults to the brokers' login, but never sends a password over
     * HTTP if the brokers use TLS.
     */
    private @Nullable String authorization(String url) {
        if (properties.containsKey(BEARER_TOKEN)) {
            return "Bearer " + properties.get(BEARER_TOKEN);
        }
        return Optional.ofNullable(properties.get(USER_INFO))
                .or(() -> security.login()
                        .filter(login -> url.startsWith("https:") || !security.isEncrypted())
                        .map(login -> login.user() + ":" + login.password()))
                .map(login -> "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)))
                .orElse(null);
    }

    private Response send(String url, String method, String path, @Nullable JsonObject body) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url + path).toURL().openConnection();
        if (connection instanceof HttpsURLConnection encrypted) {
            // Connections are reused only with the same factory.
            sockets = sockets == null ? security.sslContext().getSocketFactory() : sockets;
            encrypted.setSSLSocketFactory(sockets);
        }
        connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
        connection.setReadTimeout(READ_TIMEOUT_MS);
        connection.setInstanceFollowRedirects(false);
        connection.setRequestMethod(method);
        connection.setRequestProperty("Accept", CONTENT_TYPE);
        if (authorization != null) {
            connection.setRequestProperty("Authorization", authorization);
        }
        if (body != null) {
            connection.setRequestProperty("Content-Type", CONTENT_TYPE);
            connection.setDoOutput(true);
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body.toBuffer().getBytes());
            }
        }
        int status = connection.getResponseCode();
        try (InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            byte[] bytes = in == null ? new byte[0] : in.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (bytes.length > MAX_RESPONSE_BYTES) {
                throw new CommandException("the registry's response is larger than " + MAX_RESPONSE_BYTES + " bytes");
            }
            return new Response(url, status, bytes.length == 0 ? null : Json.decodeValue(Buffer.buffer(bytes)));
        } catch (DecodeException notJson) {
            return new Response(url, status, null);
        }
    }
}
