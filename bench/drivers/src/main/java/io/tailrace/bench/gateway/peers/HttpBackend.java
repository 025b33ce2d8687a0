// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.bench.servers.LocalServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.security.GeneralSecurityException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client of an application's backend. It blocks on a kept connection, without the changes of thread that an
 * asynchronous client would add to each latency.
 *
 * @param header the name of the header that carries the credential
 */
record HttpBackend(String origin, @Nullable SSLSocketFactory tls, String header, String credential) {

    private static final int TIMEOUT_MS = 60_000;

    static HttpBackend of(LocalServer server, String header, String credential) throws GeneralSecurityException {
        SSLSocketFactory tls = null;
        if (server.certificate().isPresent()) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, server.certificate().get().trusted().getTrustManagers(), null);
            tls = context.getSocketFactory();
        }
        return new HttpBackend(origin(server), tls, header, credential);
    }

    static String origin(LocalServer server) {
        return (server.certificate().isPresent() ? "https://" : "http://") + LocalServer.HOST + ":" + server.httpPort();
    }

    /** Returns the client of another node of the same cluster. */
    HttpBackend at(int port) {
        return new HttpBackend(origin.substring(0, origin.lastIndexOf(':') + 1) + port, tls, header, credential);
    }

    public String get(String path) throws IOException {
        return response(open(path));
    }

    public String post(String path, String json) throws IOException {
        HttpURLConnection request = open(path);
        request.setRequestProperty(header, credential);
        request.setRequestProperty("Content-Type", "application/json");
        request.setDoOutput(true);
        try (OutputStream body = request.getOutputStream()) {
            body.write(json.getBytes(UTF_8));
        }
        return response(request);
    }

    private HttpURLConnection open(String path) throws IOException {
        URI uri = URI.create(origin + path);
        HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        if (request instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(tls);
        }
        request.setReadTimeout(TIMEOUT_MS);
        return request;
    }

    /** Returns the response body. Throws if the request failed, or if the server rejected any message of the batch. */
    private static String response(HttpURLConnection request) throws IOException {
        int status = request.getResponseCode();
        boolean isOk = status == HttpURLConnection.HTTP_OK;
        try (InputStream in = isOk ? request.getInputStream() : request.getErrorStream()) {
            String body = in == null ? "" : new String(in.readAllBytes(), UTF_8);
            if (!isOk || body.contains("\"error\"")) {
                throw new IOException(request.getURL().getPath() + " returned " + status + " " + body);
            }
            return body;
        }
    }
}
