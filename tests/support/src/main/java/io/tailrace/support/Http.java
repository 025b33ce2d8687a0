// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;

/**
 * Sends HTTP requests with one shared client. Headers are pairs of name and value. A test that needs cookies, TLS or a
 * connection of its own builds its own client.
 */
public final class Http {

    /** For WebSockets and streamed responses. All tests in the JVM share it, so none may close it. */
    public static final HttpClient CLIENT = HttpClient.newHttpClient();

    private Http() {}

    public static HttpResponse<String> get(String url, String... headers) throws IOException, InterruptedException {
        return get(URI.create(url), headers);
    }

    public static HttpResponse<String> get(URI url, String... headers) throws IOException, InterruptedException {
        return send(request(url, headers));
    }

    /** Posts a body of type {@code application/json}. */
    public static HttpResponse<String> post(String url, String json, String... headers)
            throws IOException, InterruptedException {
        return post(URI.create(url), json, headers);
    }

    /** Posts a body of type {@code application/json}. */
    public static HttpResponse<String> post(URI url, String json, String... headers)
            throws IOException, InterruptedException {
        return send(
                request(url, headers).header("content-type", "application/json").POST(BodyPublishers.ofString(json)));
    }

    /** Sends any other request, and reads the response as text. */
    public static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return CLIENT.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpRequest.Builder request(URI url, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(url);
        return headers.length == 0 ? request : request.headers(headers);
    }
}
