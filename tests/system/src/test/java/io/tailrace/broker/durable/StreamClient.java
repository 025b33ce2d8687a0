// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Http;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/**
 * Sends requests for the streams of one topic. Headers are pairs of name and value.
 *
 * @param base the address to which the names of streams are added
 */
public record StreamClient(String base) {

    public static final String TEXT = "text/plain";
    public static final String JSON = "application/json";

    /** Uses the topic {@code streams}. */
    public StreamClient(int port) {
        this("http://127.0.0.1:" + port + "/v1/stream/");
    }

    public StreamClient(int port, String topic) {
        this("http://127.0.0.1:" + port + "/v1/topics/" + topic + "/streams/");
    }

    public HttpResponse<String> put(String name, String type, String body, String... headers) throws Exception {
        return Http.send(request("PUT", name, body, headers).header("content-type", type));
    }

    public HttpResponse<String> post(String name, String type, String body, String... headers) throws Exception {
        return Http.send(request("POST", name, body, headers).header("content-type", type));
    }

    public HttpResponse<String> get(String nameAndQuery, String... headers) throws Exception {
        return send("GET", nameAndQuery, headers);
    }

    public HttpResponse<String> send(String method, String name, String... headers) throws Exception {
        return Http.send(request(method, name, "", headers));
    }

    public HttpRequest.Builder request(String method, String name, String body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + name))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        return headers.length == 0 ? request : request.headers(headers);
    }

    /** Reads a stream of text from its start to its end. */
    public String readAll(String name) throws Exception {
        StringBuilder text = new StringBuilder();
        for (String offset = "-1"; ; ) {
            HttpResponse<String> page = get(name + "?offset=" + offset);
            assertThat(page.statusCode()).as(page.body()).isEqualTo(200);
            text.append(page.body());
            if (page.headers().firstValue("stream-up-to-date").isPresent()) {
                return text.toString();
            }
            offset = offset(page);
        }
    }

    public static String offset(HttpResponse<?> response) {
        return response.headers()
                .firstValue("stream-next-offset")
                .orElseThrow(() -> new AssertionError(response + " " + response.body()));
    }

    public static String[] producer(String id, long epoch, long seq) {
        return new String[] {"producer-id", id, "producer-epoch", "" + epoch, "producer-seq", "" + seq};
    }
}
