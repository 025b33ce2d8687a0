// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/** Requests to the registry on a port of this machine. */
record RegistryHttp(int port, List<String> headers) {

    static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    RegistryHttp(int port, String... headers) {
        this(port, List.of(headers));
    }

    /** An Avro schema that differs by its name. */
    static String schema(String name) {
        return "{\"type\":\"record\",\"name\":\"" + name + "\",\"fields\":[]}";
    }

    static String body(String schema) {
        return new JsonObject().put("schema", schema).encode();
    }

    HttpResponse<String> send(String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofSeconds(60))
                .header("content-type", CONTENT_TYPE)
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        for (int i = 0; i < headers.size(); i += 2) {
            request.setHeader(headers.get(i), headers.get(i + 1));
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** Returns the body of a response that must succeed. */
    String ok(String method, String path, String body) {
        HttpResponse<String> response = send(method, path, body);
        assertThat(response.statusCode())
                .as("%s %s: %s", method, path, response.body())
                .isEqualTo(200);
        return response.body();
    }

    String get(String path) {
        return ok("GET", path, "");
    }

    /** Returns the error code of a response that must have Confluent's error body. */
    int error(String method, String path, String body) {
        HttpResponse<String> response = send(method, path, body);
        JsonObject error = new JsonObject(response.body());
        assertThat(error.fieldNames()).as(response.body()).containsExactly("error_code", "message");
        assertThat(error.getInteger("error_code").toString()).startsWith("" + response.statusCode());
        return error.getInteger("error_code");
    }

    int register(String subject, String schema) {
        return new JsonObject(ok("POST", "/subjects/" + subject + "/versions", body(schema))).getInteger("id");
    }

    void deletePermanently(String subject) {
        ok("DELETE", "/subjects/" + subject, "");
        ok("DELETE", "/subjects/" + subject + "?permanent=true", "");
    }
}
