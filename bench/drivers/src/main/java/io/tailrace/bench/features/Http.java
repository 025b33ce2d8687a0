// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;

/**
 * Calls a node's HTTP port. It uses the JDK's blocking client, which keeps its connection and needs no second thread, so
 * that a request costs the client little. Every method throws unless the status is a success.
 *
 * @param address the {@code host:port}
 */
record Http(String address) {

    String get(String path) throws IOException {
        return send("GET", path, "");
    }

    String post(String path, Object json) throws IOException {
        return send("POST", path, json.toString());
    }

    String send(String method, String path, String json) throws IOException {
        try (InputStream body = open(method, path, "application/json", json.getBytes(UTF_8))) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }

    /** Returns the body of the response, which the caller must close. */
    InputStream open(String method, String path, String contentType, byte[] body) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://" + address + path).toURL().openConnection();
        connection.setReadTimeout((int) Trial.TIMEOUT.toMillis());
        connection.setRequestMethod(method);
        connection.setRequestProperty("accept", "*/*");
        if (body.length > 0) {
            connection.setRequestProperty("content-type", contentType);
            connection.setDoOutput(true);
            connection.getOutputStream().write(body);
        }
        int status = connection.getResponseCode();
        if (status >= 300) {
            try (InputStream error = connection.getErrorStream()) {
                throw new IOException(method + " " + path + " returned " + status + " "
                        + (error == null ? "" : new String(error.readAllBytes(), UTF_8)));
            }
        }
        return connection.getInputStream();
    }
}
